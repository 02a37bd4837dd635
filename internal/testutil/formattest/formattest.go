package formattest

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

var rewritesGolden = flag.Bool("golden", false, "rewrite the golden files of unreleased formats")

// unreleasedSuffix ends the name of the only golden file of a format that may be rewritten.
const unreleasedSuffix = ".unreleased.json"

// Check compares the type T with the golden files testdata/formats/NAME.RELEASE.json. Each file holds a value with all
// fields filled, as that release encodes it, and never changes.
//
// T must decode each file without unknown fields and encode it again without loss. Each field of T must be in at least
// one file. With the flag -golden, Check rewrites NAME.unreleased.json, or removes it if T has no unreleased fields.
func Check[T any](t *testing.T, name string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		prefix := filepath.Join("testdata", "formats", name)
		if *rewritesGolden {
			if err := os.RemoveAll(prefix + unreleasedSuffix); err != nil {
				t.Fatal(err)
			}
		}
		paths, err := filepath.Glob(prefix + ".*.json")
		if err != nil {
			t.Fatal(err)
		}
		pinned := map[string]any{}
		for _, path := range paths {
			golden, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := roundTrip[T](golden); err != nil {
				t.Errorf("%s: %v\nChange the code, not the file: users have stored such data.", path, err)
			}
			maps.Copy(pinned, leaves(golden))
		}
		sample, err := Sample[T]()
		if err != nil {
			t.Fatal(err)
		}
		added := missingFrom(pinned, leaves(sample))
		switch {
		case len(added) == 0:
		case !*rewritesGolden:
			t.Errorf("no golden file has %q. If these fields are new, run:\ngo test -run TestJSONFormats -golden", added)
		default:
			if err := createFile(prefix+unreleasedSuffix, sample); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// roundTrip decodes a document into a T and encodes it again. It returns an error if a value is lost or changed.
func roundTrip[T any](document []byte) error {
	value := new(T)
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(value); err != nil {
		return err
	}
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	// The decoder ignores the case of names, so only this comparison notices a change of case.
	got, want := leaves(encoded), leaves(document)
	var errs []error
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if got[path] != want[path] {
			errs = append(errs, fmt.Errorf("%s after a round trip: got %v, want %v", path, got[path], want[path]))
		}
	}
	return errors.Join(errs...)
}

// leaves returns the strings, numbers and booleans of a valid JSON document by their paths, such as ".nodes[0].nick".
func leaves(document []byte) map[string]any {
	var root any
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	_ = decoder.Decode(&root) // An invalid document has no leaves, and roundTrip reports it.
	found := map[string]any{}
	var visit func(path string, value any)
	visit = func(path string, value any) {
		switch value := value.(type) {
		case nil:
		case map[string]any:
			for name, member := range value {
				visit(path+"."+name, member)
			}
		case []any:
			for i, element := range value {
				visit(fmt.Sprintf("%s[%d]", path, i), element)
			}
		default:
			found[path] = value
		}
	}
	visit("", root)
	return found
}

// missingFrom returns the sorted keys of wanted that are not in present.
func missingFrom(present, wanted map[string]any) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(wanted)), func(key string) bool { return present[key] != nil })
}

// createFile writes a file, and creates its folder if necessary.
func createFile(path string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}
