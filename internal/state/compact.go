package state

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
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
// The keys are sorted, as in every state file. An encoder would validate the large values once more.
func (f *Folder) writeCompact(name string, from any, object map[string]json.RawMessage) error {
	object["version"] = json.RawMessage(fmt.Sprint(FormatVersion))
	var data []byte
	separator := '{'
	for _, key := range slices.Sorted(maps.Keys(object)) {
		quoted, _ := json.Marshal(key) // Encoding a string cannot fail.
		data = append(fmt.Appendf(data, "%c%s:", separator, quoted), object[key]...)
		separator = ','
	}
	data = append(data, "}\n"...)
	seed := maphash.MakeSeed()
	f.lastCompact = compactFile{kind: reflect.TypeOf(from), seed: seed, sum: maphash.Bytes(seed, data)}
	return f.write(name, data, true)
}
