package lines

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// An Entry is the current value of a key. A later line for the same key replaces the earlier ones.
type Entry struct {
	Key string
	// Value is only valid until the next line is read.
	Value json.RawMessage
}

// EncodeEntry returns the checksummed line that sets key to value. The key must be plain ASCII without quotes.
// A nil value deletes the key.
func EncodeEntry(key string, value any) ([]byte, error) {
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

// Newest returns a function that must be called with lines from the newest to the oldest. The function returns
// the line's entry and reports whether it is the current value of its key.
func Newest() func(line []byte) (Entry, bool) {
	seen := map[string]bool{}
	return func(line []byte) (e Entry, isCurrent bool) {
		if !HasValidChecksum(line) {
			return e, false
		}
		rest, ok := bytes.CutPrefix(line[:len(line)-sumSize], []byte(`{"key":"`))
		key, rest, ends := bytes.Cut(rest, []byte(`"`))
		e.Key = string(key)
		if !ok || !ends || seen[e.Key] {
			return e, false
		}
		seen[e.Key] = true
		e.Value, isCurrent = bytes.CutPrefix(rest, []byte(`,"value":`))
		return e, isCurrent
	}
}

// NewestEntries returns a filter that keeps only the current value of each key. Use it as [File.NewFilter].
func NewestEntries() func(line []byte) bool {
	newest := Newest()
	return func(line []byte) bool {
		_, isCurrent := newest(line)
		return isCurrent
	}
}
