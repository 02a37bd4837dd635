package snapshot

import (
	"encoding/binary"
	"errors"
)

var errMalformed = errors.New("malformed record")

// A record is a sequence of fields. A number is a signed varint, and a string is its length followed by its bytes.
// Readers ignore additional fields at the end.
type record []byte

func (r record) addNumber(n int64) record { return binary.AppendVarint(r, n) }

func (r record) addBytes(b []byte) record { return append(r.addNumber(int64(len(b))), b...) }

// A decoder reads the fields of a record. A field that is missing or invalid reads as zero, and sets err.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) readNumber() int64 {
	n, size := binary.Varint(d.rest)
	if size <= 0 {
		d.rest, d.err = nil, errMalformed
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

// readBytes returns a part of the record, not a copy.
func (d *decoder) readBytes() []byte {
	n := d.readNumber()
	if n < 0 || n > int64(len(d.rest)) {
		d.rest, d.err = nil, errMalformed
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}
