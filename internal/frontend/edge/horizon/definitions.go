package horizon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/agent"
)

// definitionsFile is the state file with the current and earlier configurations of the applications.
const definitionsFile = "definitions.json"

// maxArchivedDefinitions is how many earlier definitions are retained per application.
const maxArchivedDefinitions = 20

// groupQueue is the buffer size for group change events. Lost events are harmless, because each event causes a
// scan of all groups.
const groupQueue = 100

// definition is the configuration of a group at one time.
type definition struct {
	ID    string `json:"record_id"`
	Group string `json:"group"`
	// Updated is the modification time of the configuration file.
	Updated   time.Time       `json:"updated"`
	Archived  bool            `json:"archived"`
	Hash      []byte          `json:"hash"`
	Processes []agent.Process `json:"processes"`
	// AppVersion is 0 outside an app.
	AppVersion int `json:"app_version,omitempty"`
}

// definitions holds the service definitions of this node. Archived definitions are in the order of their
// archival.
type definitions struct {
	// mu serializes changes. Readers load the field now without the lock.
	mu  sync.Mutex
	now atomic.Pointer[[]definition]

	// unsaved is true if the last write of the file failed. It is guarded by mu.
	unsaved bool
}

// savedDefinitions is the content of definitionsFile.
type savedDefinitions struct {
	List []definition `json:"definitions"`
}

func (a *Agent) loadDefinitions() error {
	var saved savedDefinitions
	if err := a.cfg.Folder.Load(definitionsFile, &saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("definitions: %w", err)
	}
	a.definitions.now.Store(&saved.List)
	return nil
}

// forgetDefinitions deletes all definitions. The next scan recreates those of the active groups.
func (a *Agent) forgetDefinitions() error {
	a.definitions.mu.Lock()
	defer a.definitions.mu.Unlock()
	a.definitions.now.Store(new([]definition))
	return a.remove(definitionsFile)
}

// followGroups keeps the definitions up to date until ctx ends.
func (a *Agent) followGroups(ctx context.Context) {
	changes := a.cfg.Bus.Subscribe(groupQueue, event.TypeProcessGroup, event.TypeProcessAdded, event.TypeProcessRemoved)
	defer changes.Close()
	for {
		a.refreshDefinitions()
		select {
		case _, open := <-changes.C:
			if !open {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// refreshDefinitions archives the outdated definitions, adds the new ones, and returns the full list.
func (a *Agent) refreshDefinitions() []definition {
	d := &a.definitions
	d.mu.Lock()
	defer d.mu.Unlock()
	list, changed := reconcile(*d.now.Load(), a.activeDefinitions())
	if changed || d.unsaved {
		d.now.Store(&list)
		err := a.cfg.Folder.Save(definitionsFile, savedDefinitions{List: list})
		if err != nil && !d.unsaved {
			a.log.Error("cannot save the definitions of applications", "error", err)
		}
		d.unsaved = err != nil
	}
	return list
}

// reconcile updates list so that its active definitions are those in now, and archives the others.
func reconcile(list, now []definition) (next []definition, changed bool) {
	list = slices.Clone(list)
	same := func(a, b definition) bool { return a.Group == b.Group && slices.Equal(a.Hash, b.Hash) }
	var ended []definition
	next = slices.DeleteFunc(list, func(old definition) bool {
		gone := !old.Archived && !slices.ContainsFunc(now, func(d definition) bool { return same(d, old) })
		if gone {
			old.Archived = true
			ended = append(ended, old)
		}
		return gone
	})
	next = append(next, ended...)
	changed = len(ended) > 0
	for _, d := range now {
		if i := slices.IndexFunc(next, func(old definition) bool { return !old.Archived && same(d, old) }); i >= 0 {
			// The replicas of an app come and go within one version, and the rules may change the default of autostart.
			if !reflect.DeepEqual(next[i].Processes, d.Processes) {
				next[i].Processes = d.Processes
				changed = true
			}
			continue
		}
		changed = true
		// The group has returned with the configuration that it had last, so its definition is reactivated.
		if i := lastArchivedIndex(next, d.Group); i >= 0 && same(next[i], d) {
			next[i].Archived = false
			continue
		}
		next = append(next, d)
	}
	return trimArchived(next), changed
}

// lastArchivedIndex returns the index of the newest archived definition of a group, or -1.
func lastArchivedIndex(list []definition, group string) int {
	for i, d := range slices.Backward(list) {
		if d.Group == group && d.Archived {
			return i
		}
	}
	return -1
}

// trimArchived drops the oldest archived definitions of groups that have more than maxArchivedDefinitions.
func trimArchived(list []definition) []definition {
	archived := map[string]int{}
	for _, d := range list {
		if d.Archived {
			archived[d.Group]++
		}
	}
	return slices.DeleteFunc(list, func(d definition) bool {
		if !d.Archived || archived[d.Group] <= maxArchivedDefinitions {
			return false
		}
		archived[d.Group]--
		return true
	})
}

// activeDefinitions returns the definitions of the active groups, sorted by name.
func (a *Agent) activeDefinitions() (now []definition) {
	for _, g := range a.sup.Active() {
		d := definition{
			Group:      g.Name,
			Updated:    modTimeOrNow(g.Pos.File),
			Hash:       config.HashGroup(config.ReduceToVersion(g)),
			AppVersion: g.AppVersion(),
		}
		for _, spec := range g.Specs {
			d.Processes = append(d.Processes, a.describeProcess(spec))
		}
		id := sha256.Sum256(slices.Concat([]byte(g.Name+"\x00"+strconv.FormatInt(d.Updated.UnixNano(), 10)+"\x00"),
			d.Hash))
		d.ID = hex.EncodeToString(id[:16])
		now = append(now, d)
	}
	sort.Slice(now, func(i, j int) bool { return now[i].Group < now[j].Group })
	return now
}

// modTimeOrNow returns the modification time of a file, or the current time if the file cannot be examined.
func modTimeOrNow(file string) time.Time {
	if info, err := os.Stat(file); err == nil {
		return info.ModTime()
	}
	return time.Now()
}

func (a *Agent) describeProcess(s *process.Spec) agent.Process {
	return agent.Process{
		Name:        s.Name,
		Command:     s.Command,
		Environment: environmentOf(s),
		Directory:   s.Directory,
		User:        s.User,
		Autostart:   a.sup.Autostarts(s),
	}
}

// Definition returns the record_id of a group's current configuration, or "" if it is unknown. It does not
// block.
func (a *Agent) Definition(group string) string {
	return activeDefinitionID(*a.definitions.now.Load(), group)
}

func activeDefinitionID(list []definition, group string) string {
	for _, d := range list {
		if d.Group == group && !d.Archived {
			return d.ID
		}
	}
	return ""
}

// Services implements agent.Agent.
func (a *Agent) Services(context.Context) (agent.Services, error) {
	if err := a.requireRegistered(); err != nil {
		return agent.Services{}, err
	}
	list := a.refreshDefinitions()
	var s agent.Services
	for _, d := range list {
		shown := agent.Definition{
			RecordID:    d.ID,
			Application: a.Application(d.Group),
			Label:       d.Group,
			Description: "application " + d.Group,
			Processes:   slices.Clone(d.Processes),
			Updated:     agent.At(d.Updated),
			Archived:    d.Archived,
			Hash:        d.Hash,
		}
		shown.Application.Version = a.serviceVersion(d.Group, d.AppVersion)
		for i := range shown.Processes {
			p := &shown.Processes[i]
			// Ignore the error: a command that cannot be split cannot be started either.
			p.Arguments, _ = process.SplitCommand(p.Command)
		}
		if !d.Archived {
			shown.Requires = a.dependenciesOf(d.Group)
			if a.cfg.Signature != nil {
				shown.Signature = a.cfg.Signature(d.Group)
			}
		}
		s.Definitions = append(s.Definitions, shown)
	}
	s.Instances = slices.Clone(a.cfg.History.Instances())
	for i := range s.Instances {
		run := &s.Instances[i]
		if run.Archived {
			continue
		}
		run.Definition = cmp.Or(run.Definition, activeDefinitionID(list, run.Application.Name))
		if g, err := a.sup.Group(run.Application.Name); err == nil {
			run.StaleEnv = a.hasStaleEnv(g)
		}
	}
	return s, nil
}
