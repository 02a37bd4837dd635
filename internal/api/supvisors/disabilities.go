package supvisors

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/supvisors/supvisors/internal/supervisor"
)

// Disabilities manages the disabilities_file of Supvisors, a JSON object that records for each program whether
// it is disabled. A nil *Disabilities is valid and stores nothing.
type Disabilities struct {
	files Files
	name  string

	// mu guards known and serializes writes to the file.
	mu    sync.Mutex
	known map[string]bool
}

// Files stores files that must survive a restart of the daemon. *journal.Folder implements it. Read returns an
// error that matches fs.ErrNotExist if the file is missing or damaged. The implementation reports and cleans up
// a damaged file itself. If Write fails, the implementation tries again later.
type Files interface {
	Read(name string, check func([]byte) error) ([]byte, error)
	Write(name string, data []byte) error
	LoadUnsaved(name string, onDisk, inMemory any)
}

// OpenDisabilities reads the named file. If the file does not exist, no program is disabled. If name is empty,
// OpenDisabilities returns nil.
func OpenDisabilities(files Files, name string) (*Disabilities, error) {
	if name == "" {
		return nil, nil
	}
	d := &Disabilities{files: files, name: name, known: map[string]bool{}}
	_, err := files.Read(name, func(data []byte) error {
		known := map[string]bool{}
		err := json.Unmarshal(data, &known)
		if err == nil && known == nil {
			err = errors.New("the file does not contain a JSON object")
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

// Disabled returns the names of the disabled programs, in no particular order.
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

// Save records for each program of sup whether it is disabled, and writes the file. Entries for other programs
// are preserved.
func (d *Disabilities) Save(sup *supervisor.Supervisor) error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range sup.Processes() {
		d.known[p.Spec.QualifiedProgram()] = p.Info.Disabled
	}
	// The node may hold no replica of a program that it offers.
	for _, p := range sup.ReplicatedPrograms() {
		d.known[p.QualifiedProgram()] = p.IsDisabled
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

// Unsaved returns the programs that were disabled or enabled only in memory. It never blocks.
func (d *Disabilities) Unsaved() (programs []string) {
	if d == nil {
		return nil
	}
	var onDisk, inMemory map[string]bool
	d.files.LoadUnsaved(d.name, &onDisk, &inMemory)
	for program, isDisabled := range inMemory {
		if onDisk[program] != isDisabled {
			programs = append(programs, program)
		}
	}
	return programs
}
