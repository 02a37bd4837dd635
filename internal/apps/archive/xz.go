package archive

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/ulikunitz/xz/lzma"
)

// These sizes come from the specification of the .xz format. All parts of a file begin at a multiple of
// xzAlignment.
const xzAlignment, maxXZHeader = 4, 1024

var errLargeDictionary = fmt.Errorf("it needs more than %d MiB of memory to unpack: compress it with xz -9 or less",
	maxWindow>>20)

// checkXZ refuses two things that package xz accepts: a block that asks for a dictionary of up to 4 GiB, and a file
// that is cut off between two blocks. It tries each possible offset of a block header, so it need not decode the
// blocks.
func checkXZ(r *bufio.Reader) error {
	endsWithFooter := false
	for {
		data, err := r.Peek(maxXZHeader)
		if err != nil && err != io.EOF {
			return err
		}
		if len(data) < xzAlignment {
			break
		}
		if dictionarySize(data) > maxWindow {
			return errLargeDictionary
		}
		if word := data[:xzAlignment]; binary.LittleEndian.Uint32(word) != 0 { // Zeros may follow the footer.
			endsWithFooter = bytes.HasSuffix(word, []byte("YZ"))
		}
		_, _ = r.Discard(xzAlignment) // Discard cannot fail, because Peek has buffered the bytes.
	}
	if !endsWithFooter {
		return damagedError(io.ErrUnexpectedEOF)
	}
	return nil
}

// dictionarySize returns the size that the block header at the beginning of data asks for, or 0 if there is no header.
func dictionarySize(data []byte) int64 {
	const hasCompressedSize, hasPlainSize, lzma2Filter = 0x40, 0x80, 0x21
	end, flags := int(data[0])*xzAlignment, data[1] // The header's CRC32 starts at the offset end.
	if end == 0 || end+crc32.Size > len(data) || flags&^(hasCompressedSize|hasPlainSize) != 0 {
		return 0
	}
	if crc32.ChecksumIEEE(data[:end]) != binary.LittleEndian.Uint32(data[end:]) {
		return 0
	}
	fields := bytes.NewReader(data[2:end])
	for _, flag := range []byte{hasCompressedSize, hasPlainSize} {
		if flags&flag != 0 {
			_, _ = binary.ReadUvarint(fields) // Package xz reports a header that is too short.
		}
	}
	filter, _ := binary.ReadUvarint(fields)
	var properties [2]byte // The first byte is the length of the filter properties.
	if _, err := io.ReadFull(fields, properties[:]); err != nil || filter != lzma2Filter {
		return 0
	}
	size, _ := lzma.DecodeDictCap(properties[1]) // Package xz reports an invalid code.
	return size
}
