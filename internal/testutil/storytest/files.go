package storytest

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Each calls play for each story in dir, in a subtest that is named after the file. A field that S lacks is an
// error, so that renaming a field cannot silently change a story.
func Each[S any](t *testing.T, dir string, play func(*testing.T, *S)) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s has no stories", dir)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".json"), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			story, err := Parse[S](string(text))
			if err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			play(t, story)
		})
	}
}

// Parse is the inverse of Format.
func Parse[S any](text string) (*S, error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	story := new(S)
	return story, decoder.Decode(story)
}

// Format returns the content of the file for a story, which must be a struct. Each field has one line, except that a
// list of objects, such as the actions, has one for each object. Format panics if the story cannot be written as JSON.
func Format(story any) string {
	var compact bytes.Buffer
	encoder := json.NewEncoder(&compact)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(story); err != nil {
		panic(err)
	}
	// The decoder cannot fail on the encoder's output.
	decoder := json.NewDecoder(&compact)
	_, _ = decoder.Token()
	var fields []string
	for decoder.More() {
		name, _ := decoder.Token()
		var value json.RawMessage
		_ = decoder.Decode(&value)
		fields = append(fields, `"`+name.(string)+`": `+formatValue(value))
	}
	return "{\n  " + strings.Join(fields, ",\n  ") + "\n}\n"
}

func formatValue(value json.RawMessage) string {
	var objects []json.RawMessage
	if !bytes.HasPrefix(value, []byte("[{")) || json.Unmarshal(value, &objects) != nil {
		return string(value)
	}
	var lines []string
	for _, object := range objects {
		lines = append(lines, string(object))
	}
	return "[\n    " + strings.Join(lines, ",\n    ") + "\n  ]"
}

// Duration is a time.Duration that is stored as text, such as "1.5s".
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	*d = Duration(parsed)
	return err
}
