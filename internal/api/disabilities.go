package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/supvisors/supvisors/internal/supervisor"
)

// Disabilities is the disabilities_file of Supvisors: a JSON object that says of each program whether it is disabled. nil is one
// without a file.
type Disabilities struct {
	files Files
	name  string

	mu    sync.Mutex // of the file, and of:
	known map[string]bool
}

// Files keeps whole files over restarts: *journal.Folder. What is not there, or is damaged, which it tells and mends itself, is an error that
// is fs.ErrNotExist.
type Files interface {
	Read(name string, check func([]byte) error) ([]byte, error)
	Write(name string, data []byte) error
}

// OpenDisabilities reads the file; one that does not exist disables nothing. Without a name it returns nil.
func OpenDisabilities(files Files, name string) (*Disabilities, error) {
	if name == "" {
		return nil, nil
	}
	d := &Disabilities{files: files, name: name, known: map[string]bool{}}
	_, err := files.Read(name, func(data []byte) error {
		known := map[string]bool{}
		err := json.Unmarshal(data, &known)
		if err == nil && known == nil {
			err = errors.New("it holds no object")
		}
		if err == nil {
			d.known = known
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("disabilities: %w", err)
	}
	return d, nil
}

// Disabled returns the programs that are disabled, for supervisor.Deps.
func (d *Disabilities) Disabled() []string {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var names []string
	for name, on := range d.known {
		if on {
			names = append(names, name)
		}
	}
	return names
}

// Save writes what holds for the programs of the Supervisor. What the file says of other programs stays.
func (d *Disabilities) Save(sup *supervisor.Supervisor) error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range sup.Processes() {
		d.known[p.Spec.Program] = p.Info.Disabled
	}
	data, err := json.Marshal(d.known)
	if err == nil {
		err = d.files.Write(d.name, data)
	}
	if err != nil {
		return fmt.Errorf("disabilities: %w", err)
	}
	return nil
}
