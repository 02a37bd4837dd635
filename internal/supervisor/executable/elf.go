package executable

import (
	"encoding/binary"
	"fmt"
	"io"
	"runtime"
	"strings"
)

const elfMagic = "\x7fELF"

// architectures maps the e_machine field of an ELF header to the name of the CPU architecture.
var architectures = map[uint16]string{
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

// elfArchitecture returns the CPU architecture of the ELF file that starts with head, or "" if head is too short.
func elfArchitecture(head []byte) string {
	if len(head) < 20 {
		return ""
	}
	number := byteOrder(head).Uint16(head[18:])
	if name := architectures[number]; name != "" {
		return name
	}
	return fmt.Sprintf("processor %d", number)
}

// ownArchitecture returns the CPU architecture of this program, by its name in architectures.
func ownArchitecture() string {
	switch runtime.GOARCH {
	case "386":
		return "i386"
	case "ppc64le":
		return "ppc64"
	case "mipsle", "mips64", "mips64le":
		return "mips"
	}
	return runtime.GOARCH
}

// wideVariants maps a 32-bit architecture to the 64-bit architecture whose kernel often runs its programs too.
var wideVariants = map[string]string{"i386": "amd64", "arm": "arm64", "ppc": "ppc64"}

// areRelated reports whether one kernel may run the programs of two different architectures.
func areRelated(a, b string) bool { return wideVariants[a] == b || wideVariants[b] == a }

func byteOrder(head []byte) binary.ByteOrder {
	if head[5] == 2 {
		return binary.BigEndian
	}
	return binary.LittleEndian
}

// Loader returns the dynamic loader of an ELF file, or "" if the file is statically linked or not an ELF file. It
// avoids debug/elf, which would add half a megabyte to the binary.
func Loader(file io.ReaderAt) string {
	head := make([]byte, 4096)
	n, _ := file.ReadAt(head, 0) // A short or unreadable file fails the next test.
	head = head[:n]
	if n < 64 || string(head[:len(elfMagic)]) != elfMagic {
		return ""
	}
	order := byteOrder(head)
	word := func(at int64) int64 { return int64(order.Uint64(head[at:])) }
	// These are the offsets of the header fields in a 64-bit ELF file. The branch below sets those for 32 bits.
	table := int64(32)
	size := 54
	count := 56
	offset := int64(8)
	length := int64(32)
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
			// Linkers never put the program headers this far into the file.
			break
		}
		// Type 3 is PT_INTERP, the program header that names the loader.
		if order.Uint32(head[begin:]) == 3 {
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
