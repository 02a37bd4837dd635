package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/lines"
	"github.com/supvisors/supvisors/internal/supervisor/output"
)

const (
	// maxEntries limits the catalog. The entries that were used least recently are dropped first.
	maxEntries = 4000
	// writeDelay lets the replicas that start together share one write.
	writeDelay = 200 * time.Millisecond
)

// An entry describes one log of a replica. A replica has further entries if a deploy has changed the path.
type entry struct {
	// Name and Program are the namespecs of the replica and of its program.
	Name    string `json:"name"`
	Program string `json:"program"`
	// App is empty outside an app.
	App    string `json:"app,omitempty"`
	Stream string `json:"stream"`
	// Path is empty if the output goes to no file, or if another program has taken over the file.
	Path      string `json:"path,omitempty"`
	Formatted bool   `json:"formatted,omitempty"`
}

// A Catalog lists the current and former replicas of a node. It is safe for concurrent use, and only Open and Close
// wait for the disk.
type Catalog struct {
	path    string
	logger  *slog.Logger
	writing *lines.Background
	// isFailing is true if the most recent write failed.
	isFailing bool

	mu sync.Mutex
	// entries is ordered by last use, oldest first.
	entries   []entry
	isUnsaved bool
	isClosed  bool
}

// Open returns the catalog that is stored at path. If path is empty, the catalog is kept in memory only.
func Open(path string, logger *slog.Logger) *Catalog {
	c := &Catalog{path: path, logger: logger}
	c.writing = lines.NewBackground(c.write)
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &c.entries)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		logger.Warn("cannot read the list of former replicas, so the command logs omits their files",
			"path", path, "error", err)
	}
	return c
}

// Record notes the logs of a process. Only replicas are listed, but any process takes over a file that another
// program has used, so that the users of that program cannot read the new output.
func (c *Catalog) Record(info *process.Info, spec *process.Spec) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isClosed || spec.Replica == nil && len(c.entries) == 0 {
		return
	}
	program := process.Namespec{Group: info.Group, Process: spec.Program}.String()
	for _, source := range output.SourcesOf(info, spec) {
		c.takeOver(source.Path, program)
		if spec.Replica != nil {
			c.add(entry{
				Name:      source.Name,
				Program:   program,
				App:       spec.App.Name,
				Stream:    source.Stream,
				Path:      source.Path,
				Formatted: source.Formatted,
			})
		}
	}
	if c.isUnsaved {
		c.writing.Schedule(writeDelay)
	}
}

// takeOver removes a path from the entries of all other programs. The caller holds c.mu.
func (c *Catalog) takeOver(path, program string) {
	for i := range c.entries {
		if e := &c.entries[i]; path != "" && e.Path == path && e.Program != program {
			e.Path = ""
			c.isUnsaved = true
		}
	}
}

// add makes e the newest entry. Reordering is not saved, so a crash loop causes no writes. The caller holds c.mu.
func (c *Catalog) add(e entry) {
	if i := slices.Index(c.entries, e); i >= 0 {
		c.entries = slices.Delete(c.entries, i, i+1)
	} else {
		c.isUnsaved = true
	}
	c.entries = append(c.entries, e)
	c.entries = c.entries[max(0, len(c.entries)-maxEntries):]
}

// Has reports whether the node has run a replica with this name, or a replica of the program or app with this name.
func (c *Catalog) Has(name process.Namespec) bool {
	text := name.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	return text != "" &&
		slices.ContainsFunc(c.entries, func(e entry) bool { return text == e.Name || text == e.Program || text == e.App })
}

// Names returns the names of the replicas that the node has run. A name may occur more than once.
func (c *Catalog) Names() (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		names = append(names, e.Name)
	}
	return names
}

// AppendFormer appends the listed logs that are not among the current logs, and returns the extended slice. A file that
// several replicas have used is listed for each of them.
func (c *Catalog) AppendFormer(current []output.Source) []output.Source {
	type log struct{ name, stream, path string }
	seen := map[log]bool{}
	for _, source := range current {
		seen[log{name: source.Name, stream: source.Stream, path: source.Path}] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range slices.Backward(c.entries) {
		if key := (log{name: e.Name, stream: e.Stream, path: e.Path}); e.Path != "" && !seen[key] {
			seen[key] = true
			current = append(current,
				output.Source{Name: e.Name, Stream: e.Stream, Path: e.Path, Formatted: e.Formatted, App: e.App})
		}
	}
	return current
}

// Close saves the catalog. Later calls of Record have no effect.
func (c *Catalog) Close() {
	c.mu.Lock()
	c.isClosed = true
	c.mu.Unlock()
	_ = c.writing.RunNow(context.Background()) // The write method has already logged any error.
}

// write saves the catalog if it has changed. After a failure, the next Record or Close tries again.
func (c *Catalog) write() error {
	c.mu.Lock()
	entries, isUnsaved := slices.Clone(c.entries), c.isUnsaved
	c.isUnsaved = false
	c.mu.Unlock()
	if !isUnsaved || c.path == "" {
		return nil
	}
	data, _ := json.Marshal(entries) // Encoding strings and booleans cannot fail.
	err := state.ReplaceFile(c.path, data)
	if err != nil {
		c.mu.Lock()
		c.isUnsaved = true
		c.mu.Unlock()
		if !c.isFailing {
			c.logger.Warn("cannot save the list of former replicas", "error", err)
		}
	}
	c.isFailing = err != nil
	return err
}
