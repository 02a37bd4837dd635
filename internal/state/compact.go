package state

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"reflect"
)

// compactFile identifies the content of a file that has only the fields of one Go type. The next value of that type has
// no unknown fields to preserve. Looking for them in a large file would cost several times as much as encoding it.
type compactFile struct {
	kind reflect.Type
	seed maphash.Seed
	sum  uint64
}

// isLastCompact reports whether a file holds what writeCompact has last written, for a value of the same type as from.
func (f *Folder) isLastCompact(name string, from any) bool {
	last := f.lastCompact
	if last.kind != reflect.TypeOf(from) {
		return false
	}
	data, err := readRegular(f.Path(name))
	return err == nil && maphash.Bytes(last.seed, data) == last.sum
}

// writeCompact adds the format version to object, which is the JSON encoding of from, and writes it like Keep.
func (f *Folder) writeCompact(name string, from any, object []byte) error {
	data := bytes.TrimSuffix(object, []byte("}"))
	if len(data) > len("{") {
		data = append(data, ',')
	}
	data = fmt.Appendf(data, "\"version\":%d}\n", FormatVersion)
	seed := maphash.MakeSeed()
	f.lastCompact = compactFile{kind: reflect.TypeOf(from), seed: seed, sum: maphash.Bytes(seed, data)}
	return f.write(name, data, true)
}
