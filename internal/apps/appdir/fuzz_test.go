package appdir

import (
	"bytes"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// openWithFile returns a Dir with the folder of version 1, and a function that replaces the content of one file in it.
func openWithFile(f *testing.F, name string) (d Dir, write func(*testing.T, string)) {
	root, err := os.OpenRoot(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { root.Close() })
	for _, folder := range []string{path.Dir(name), VersionsFolder + "/1"} {
		if err := root.MkdirAll(folder, 0o700); err != nil {
			f.Fatal(err)
		}
	}
	d.root, d.Path = root, root.Name()
	return d, func(t *testing.T, text string) {
		if err := root.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// FuzzPreparedRecord checks that no damage to the record makes a file count as prepared without its stamp.
func FuzzPreparedRecord(f *testing.F) {
	for _, seed := range []string{
		"null", `{"home":null}`, `{"home":{"files":"AAAAAAAAAAAAAAAAAAAA","databases":{"/a":{"size":1}}}}`,
	} {
		f.Add(seed, "/a")
	}
	d, write := openWithFile(f, preparedFile)
	f.Fuzz(func(t *testing.T, text, name string) {
		write(t, text)
		record := d.readPrepared()
		if record == nil {
			t.Fatal("the record is nil, so Finish cannot add to it")
		}
		e := entry{name: name}
		s := stampOf(e)
		for place, states := range record {
			if states == nil {
				continue
			}
			if states.has(e) && !bytes.Contains(states.Files, s[:stampKeySize]) {
				t.Errorf("%v has the file without its stamp", place)
			}
			states.Files = append(states.Files[len(states.Files)%len(s):], s[:]...)
			states.sort()
			if !states.has(e) {
				t.Errorf("%v lacks the file despite its stamp", place)
			}
		}
	})
}

// FuzzStoredPaths checks that a path through a version's folder is found among any other settings, and that no other
// folder is.
func FuzzStoredPaths(f *testing.F) {
	f.Add(`{"a": "APP\/`+VersionsFolder+`\/2\/data", "b": `, "}")
	d, write := openWithFile(f, sharedFolder+"/data/a.json")
	f.Fuzz(func(t *testing.T, before, after string) {
		const version = VersionsFolder + "/1"
		text := strings.ReplaceAll(before+`"APP/`+version+`/data/a"`+after, "APP", d.Path)
		write(t, text)
		named := d.findNamedVersions(t.Context(), []string{"data"})
		if len(text) <= maxSettingsBytes && (len(named) != 1 || named[version] != "data/a.json") {
			t.Errorf("the named versions are %q", named)
		}
	})
}

// FuzzLastUse checks that an app cannot claim another app's state directory by changing the record.
func FuzzLastUse(f *testing.F) {
	f.Add(`{"shared":["data"],"state_directories":["own","other","../own"]}`)
	f.Add("null")
	d, write := openWithFile(f, lastUseFile)
	d.App = &config.App{}
	f.Fuzz(func(t *testing.T, text string) {
		write(t, text)
		s := Switch{Dir: d}
		s.RecallLastUse([]string{"own"})
		if s.From.App == nil {
			return
		}
		if found := s.From.App.StateDirectories; len(found) > 1 || len(found) == 1 && found[0].Name != "own" {
			t.Errorf("the state directories are %v", found)
		}
	})
}
