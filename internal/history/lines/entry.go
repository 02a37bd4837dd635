package lines

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Entry is what counts of a key: a later line replaces the earlier ones.
type Entry struct {
	Key   string
	Value json.RawMessage // valid until the next line
}

// EntryOf returns the sealed line of a key, which is plain ASCII without quotes. A nil value removes the key.
func EntryOf(key string, value any) ([]byte, error) {
	line := fmt.Appendf(nil, `{"key":"%s"`, key)
	if value != nil {
		data, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		line = append(append(line, `,"value":`...), data...)
	}
	return Seal(append(line, '}')), nil
}

// Newest returns a function that takes lines, from the newest to the oldest, and returns the entries that count.
func Newest() func(line []byte) (Entry, bool) {
	seen := map[string]bool{}
	return func(line []byte) (e Entry, counts bool) {
		if !Sound(line) {
			return e, false
		}
		rest, ok := bytes.CutPrefix(line[:len(line)-sumSize], []byte(`{"key":"`))
		key, rest, ends := bytes.Cut(rest, []byte(`"`))
		e.Key = string(key)
		if !ok || !ends || seen[e.Key] {
			return e, false
		}
		seen[e.Key] = true
		e.Value, counts = bytes.CutPrefix(rest, []byte(`,"value":`))
		return e, counts
	}
}

// NewestEntries is what [File.Wanted] is for a file of entries.
func NewestEntries() func(line []byte) bool {
	newest := Newest()
	return func(line []byte) bool {
		_, counts := newest(line)
		return counts
	}
}
