package appdir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// A story plays random writes and roll-outs in a lab, in the order in which the daemon calls this package.
type story struct {
	*lab
	random *rand.Rand
	// options has the shared option of each version. Its length is the number of the next version.
	options [][]string
	seeds   []string
	// contents holds the last content of every written file. Each content is unique.
	contents map[string]bool
}

func TestNoWrittenFileIsLost(t *testing.T) {
	seeds := 40
	if testing.Short() {
		seeds = 4
	}
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			s := &story{
				lab:      newLab(t),
				random:   rand.New(rand.NewPCG(uint64(seed), 0)),
				options:  [][]string{nil},
				contents: map[string]bool{},
			}
			for range 30 {
				s.playStep()
				s.checkContents()
			}
		})
	}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (s *story) playStep() {
	operations := map[string]func(Dir) error{
		"deploy":        s.deploy,
		"failed deploy": s.failDeploy,
		"rollback":      s.rollBack,
		"prune":         s.prune,
		"undeploy":      s.undeploy,
		"reuse number":  s.reuseNumber,
	}
	name := pick(s.random, append(slices.Sorted(maps.Keys(operations)), "deploy", "deploy", "prune")...)
	changes := pick(s.random, -1, 1+s.random.IntN(16))
	var err error // An operation may be refused, but must lose nothing even then.
	wasInterrupted := interruptAfter(changes, s.dir, func(dir Dir) { err = operations[name](dir) })
	s.Logf("%s: error %v, interrupted %t, in use %+v", name, err, wasInterrupted, s.usage())
	s.check(s.dir.FinishMove())
	s.writeSome(s.dir.CurrentFolder())
	// A job of an older version may still run.
	if number := s.random.IntN(len(s.options)); s.dir.IsComplete(number) {
		s.writeSome(FolderOf(number))
	}
}

// writeSome lets the app write in place, or save by renaming.
func (s *story) writeSome(folder string) {
	if folder == "" || !s.dir.Exists(folder) {
		return
	}
	for range s.random.IntN(4) {
		name := pick(s.random, "db", "geo", "geo-wal", "state", "app.py", "media/a", "media/b/c", "dist/bundle.js")
		file := filepath.Join(s.dir.Path, folder, name)
		text := fmt.Sprint(folder, "/", name, " ", s.clock.UnixMilli())
		if name == "db" || name == "geo" {
			text = database(text)
		}
		replaced, _ := os.ReadFile(file)
		delete(s.contents, string(replaced))
		if s.random.IntN(3) == 0 {
			_ = os.Remove(file) // The file may not exist yet.
		}
		if s.write(path.Join(folder, name), text) == nil {
			s.contents[text] = true
		}
	}
}

func (s *story) checkContents() {
	missing := maps.Clone(s.contents)
	s.check(fs.WalkDir(s.dir.root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			text, _ := s.dir.root.ReadFile(name) // An unreadable file counts as missing.
			delete(missing, string(text))
		}
		return err
	}))
	if len(missing) > 0 {
		s.Fatalf("lost: %.60q", slices.Sorted(maps.Keys(missing)))
	}
}

func (s *story) usage() Usage {
	folder := s.dir.CurrentFolder()
	return Usage{Folder: folder, Shared: s.options[NumberOf(folder)]}
}

func (s *story) newSwitch(dir Dir, to int) Switch {
	dir.Shared = s.options[to]
	return Switch{Dir: dir, From: s.usage(), To: to}
}

func (s *story) activate(a Activation) error {
	if !a.Dir.IsComplete(a.To) {
		return fs.ErrNotExist
	}
	a.Seeds, a.WhileStopped = s.seeds, runDirectly
	err := errors.Join(a.Watch(s.Context(), nil), a.Run(s.Context()))
	s.seeds = a.Seeds
	if err != nil {
		return err
	}
	s.check(a.Dir.SetLink(a.next()))
	s.writeSome(a.From.Folder) // The old version writes while it stops.
	return a.Collect(s.Context(), true)
}

func (s *story) deploy(dir Dir) error {
	items := []string{"db", "geo", "state", pick(s.random, "media/", "media/a", "media/b/")}
	s.options = append(s.options, slices.DeleteFunc(items, func(string) bool { return s.random.IntN(3) == 0 }))
	next := s.newSwitch(dir, len(s.options)-1)
	if err := s.build(next); err != nil {
		return errors.Join(err, dir.RemoveVersion(s.Context(), next.next()))
	}
	s.writeSome(next.next()) // The migration writes.
	return s.activate(Activation{Switch: next})
}

func (s *story) failDeploy(dir Dir) error {
	before := NumberOf(dir.CurrentFolder())
	err := s.deploy(dir)
	s.writeSome(dir.CurrentFolder())
	return errors.Join(err, s.activate(Activation{Switch: s.newSwitch(dir, before), UndoesFailure: true}))
}

func (s *story) rollBack(dir Dir) error {
	return s.activate(Activation{Switch: s.newSwitch(dir, max(0, len(s.options)-2)), ReusesVersion: true})
}

// reuseNumber gives the number in use to another version, as after a partition.
func (s *story) reuseNumber(dir Dir) error {
	number := NumberOf(dir.CurrentFolder())
	if !dir.IsComplete(number) {
		return fs.ErrNotExist
	}
	if err := dir.RenameFolder(FolderOf(number), VacatedName(number, true)); err != nil {
		return err
	}
	next := s.newSwitch(dir, number)
	return errors.Join(s.build(next), s.activate(Activation{Switch: next}))
}

func (s *story) prune(dir Dir) (err error) {
	folders := dir.ReplacedFolders()
	for _, number := range dir.Records.Numbers() {
		folders = append(folders, FolderOf(number))
	}
	for _, folder := range slices.DeleteFunc(slices.Sorted(slices.Values(folders)), dir.IsLinked) {
		err = errors.Join(err, dir.RemoveVersion(s.Context(), folder))
	}
	return err
}

func (s *story) undeploy(dir Dir) error {
	dir.App = nil
	last := s.newSwitch(dir, 0)
	return errors.Join(last.Watch(s.Context(), nil), dir.SetLink(""), last.Collect(s.Context(), false), s.prune(dir))
}
