package child

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
)

// machines are the names of the processors that programs are built for, by their number in an ELF header.
var machines = map[uint16]string{
	3:   "i386",
	8:   "mips",
	20:  "ppc",
	21:  "ppc64",
	22:  "s390x",
	40:  "arm",
	62:  "amd64",
	183: "arm64",
	243: "riscv64",
	258: "loong64",
}

// machine returns the processor that an ELF file is for; head is its beginning.
func machine(head []byte) string {
	if len(head) < 20 {
		return "no processor"
	}
	number := byteOrder(head).Uint16(head[18:])
	if name := machines[number]; name != "" {
		return name
	}
	return fmt.Sprintf("processor %d", number)
}

// ownMachine is that of this program.
var ownMachine = sync.OnceValue(func() string {
	head := make([]byte, 20)
	if file, err := os.Open(Self()); err == nil {
		defer file.Close()
		_, _ = file.ReadAt(head, 0)
	}
	return machine(head)
})

func byteOrder(head []byte) binary.ByteOrder {
	if head[5] == 2 {
		return binary.BigEndian
	}
	return binary.LittleEndian
}

// Loader returns the loader that a program asks for, "" when there is none or the file is no program.
func Loader(file io.ReaderAt) string {
	head := make([]byte, 64)
	if _, err := file.ReadAt(head, 0); err != nil || string(head[:4]) != "\x7fELF" {
		return ""
	}
	return loaderOf(file, head)
}

// loaderOf returns the loader that an ELF file asks for, "" for none: a static program. The standard library would read it with all that a debugger
// wants, which is half a megabyte of program.
func loaderOf(file io.ReaderAt, head []byte) string {
	if len(head) < 64 {
		return ""
	}
	order := byteOrder(head)
	word := func(at int64) int64 { return int64(order.Uint64(head[at:])) }
	table := int64(32)
	size := 54
	count := 56
	offset := int64(8)
	length := int64(32) // where things are in a file of 64 bits
	if head[4] == 1 {
		word = func(at int64) int64 { return int64(order.Uint32(head[at:])) }
		table = 28
		size = 42
		count = 44
		offset = 4
		length = 16
	}
	begin := word(table)
	step := int64(order.Uint16(head[size:]))
	for range order.Uint16(head[count:]) {
		if begin < 0 || begin > int64(len(head)-56) {
			break // further than linkers put it
		}
		if order.Uint32(head[begin:]) == 3 { // PT_INTERP
			name := make([]byte, min(uint64(word(begin+length)), 4096))
			if _, err := file.ReadAt(name, word(begin+offset)); err != nil {
				return ""
			}
			return strings.TrimRight(string(name), "\x00")
		}
		begin += step
	}
	return ""
}
