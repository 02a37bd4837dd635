package leftover

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// begunStopID is the ID of the lines with a BegunStop. No child has it.
const begunStopID = -3

// A BegunStop says that the watchdog of a dead daemon has begun to stop one of its children. The next daemon waits for
// that child as for any other, but sends it no second stop signal, which many servers take for an order to abort.
type BegunStop struct {
	PID int `json:"pid"`
	// EndsTree is true if the stop includes the descendants. Descendants lists those that existed at its beginning.
	EndsTree    bool      `json:"ends_tree,omitempty"`
	Descendants []Process `json:"descendants,omitempty"`
}

// applyTo changes the stop rules of the child to what remains to be done.
func (s *BegunStop) applyTo(c *Child) {
	c.Stop.Signal = 0 // kill(2) sends nothing for this number.
	c.Stop.PreStop = ""
	c.Stop.Command = ""
	c.Stop.StopsTree = s.EndsTree
	if s.EndsTree && !Alive(c.PID, c.Started) {
		hasExited := func(p Process) bool { return !Alive(p.PID, p.Started) }
		c.Descendants = slices.DeleteFunc(s.Descendants, hasExited)
	}
}

// An Abandoned is the file of a daemon that has died, as its watchdog sees it.
type Abandoned struct {
	// Children lists the surviving children. It is empty if the next daemon has already taken the file over.
	Children []Child
	// Addresses lists the IP addresses that the daemon had added to the host.
	Addresses []process.Address

	file *os.File
}

// OpenAbandoned reads the file of the dead daemon that had the given pid. The caller must close it.
func OpenAbandoned(path string, daemon int) (*Abandoned, error) {
	scope, err := pidScope()
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		file, err = os.Open(path) // The file system may have become read-only.
	}
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(file)
	if err != nil {
		file.Close()
		return nil, err
	}
	a := &Abandoned{file: file}
	if owner, children := parseFile(data, scope); owner.PID == daemon {
		a.Children = children
		a.Addresses = owner.Addresses
	}
	return a, nil
}

// Record appends stops to the file. It never writes to the file of the next daemon, which is a new one.
func (a *Abandoned) Record(stops []BegunStop) error {
	text := bytes.NewBufferString("\n") // The daemon may have died in the middle of a line.
	out := json.NewEncoder(text)
	for _, stop := range stops {
		_ = out.Encode(record{ID: begunStopID, BegunStop: &stop}) // Encoding a record cannot fail.
	}
	_, err := a.file.Write(text.Bytes())
	return err
}

// IsTakenOver reports whether the next daemon has replaced the file.
func (a *Abandoned) IsTakenOver() bool {
	own, _ := a.file.Stat() // After an error, SameFile reports false.
	current, _ := os.Stat(a.file.Name())
	return !os.SameFile(own, current)
}

// Close closes the file.
func (a *Abandoned) Close() error { return a.file.Close() }
