package setaside

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
)

const (
	folder = "set-aside"
	// settingsPrefix starts the name of a file that holds a settings.Displaced with encoded secrets.
	settingsPrefix = "settings-"
)

// Store gives access to the displaced state in a state folder.
type Store struct{ State *state.Folder }

// Dir returns the folder of an application. The name is escaped, because it may come from a peer.
func (s Store) Dir(application string) string {
	name := url.PathEscape(application)
	if rest, isHidden := strings.CutPrefix(name, "."); isHidden {
		name = "%2E" + rest
	}
	return filepath.Join(s.State.Path(folder), name)
}

// MakeDir durably creates the folder of an application.
func (s Store) MakeDir(application string) error {
	if err := s.State.Claim(); err != nil {
		return err
	}
	if err := os.MkdirAll(s.Dir(application), 0o700); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(s.State.Path(folder)), disk.SyncDir(s.State.Path("")))
}

// Applications returns the names of the applications that have displaced state.
func (s Store) Applications() (names []string) {
	entries, _ := os.ReadDir(s.State.Path(folder)) // Most nodes have no such folder.
	for _, entry := range entries {
		if name, err := url.PathUnescape(entry.Name()); err == nil && len(s.Paths(name, "")) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// Paths returns the entries in the folder of an application whose names start with prefix.
func (s Store) Paths(application, prefix string) (paths []string) {
	entries, _ := os.ReadDir(s.Dir(application)) // Most applications have no such folder.
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), prefix) {
			paths = append(paths, filepath.Join(s.Dir(application), entry.Name()))
		}
	}
	return paths
}

// AddSettings writes one file for each application. If it is repeated after a crash, it writes the same files.
func (s Store) AddSettings(d settings.Displaced) error {
	byApplication := map[string][]settings.Record{}
	for _, r := range settings.EncodeSecrets(d.Records, settings.Plaintext{}) {
		byApplication[r.Application] = append(byApplication[r.Application], r)
	}
	for application, records := range byApplication {
		if err := s.MakeDir(application); err != nil {
			return err
		}
		name := fmt.Sprintf("%s%d-%d.json", settingsPrefix, settings.NewSet(records).Clock(), len(records))
		err := writeSettings(filepath.Join(s.Dir(application), name), settings.Displaced{Clock: d.Clock, Records: records})
		if err != nil {
			return err
		}
	}
	return nil
}

// Keys returns the keys of the displaced settings of an application.
func (s Store) Keys(application string) (keys []settings.Key) {
	for _, path := range s.Paths(application, settingsPrefix) {
		for _, r := range readSettings(path).Records {
			keys = append(keys, r.Key)
		}
	}
	return keys
}

// List returns the path of each entry that a state folder has for any application, with the keys of its settings if it
// has any. It only reads, so the folder's daemon may be running.
func List(stateDir string) map[string][]settings.Key {
	entries := map[string][]settings.Key{}
	dir := filepath.Join(stateDir, folder)
	names, _ := fs.Glob(os.DirFS(dir), "*/*") // The pattern is valid.
	for _, name := range names {
		path := filepath.Join(dir, name)
		entries[path] = nil
		for _, r := range readSettings(path).Records {
			entries[path] = append(entries[path], r.Key)
		}
	}
	return entries
}

// ApplyRemovals deletes the displaced copies of the settings that users have removed, according to the current records.
func (s Store) ApplyRemovals(current []settings.Record) (err error) {
	for _, application := range s.Applications() {
		for _, path := range s.Paths(application, settingsPrefix) {
			d := readSettings(path)
			switch remaining := d.Remaining(settings.NewSet(current)); len(remaining) {
			case len(d.Records):
			case 0:
				err = errors.Join(err, disk.Remove(path))
			default:
				err = errors.Join(err, writeSettings(path, settings.Displaced{Clock: d.Clock, Records: remaining}))
			}
		}
	}
	return err
}

// readSettings returns no records for a damaged file, which therefore stays until a user removes it.
func readSettings(path string) (d settings.Displaced) {
	data, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(data, &d) != nil {
		return settings.Displaced{}
	}
	return d
}

func writeSettings(path string, d settings.Displaced) error {
	data, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return err
	}
	return disk.Replace(path, append(data, '\n'), 0o600)
}
