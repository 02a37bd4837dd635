package datadir

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

const (
	// A copy is a folder whose name is copyPrefix and a rising number. Its copyFile holds a Copy.
	copyPrefix, copyFile = "copy-", "copy.json"
	// copySpacing is the age at which a copy replaces the older one, which is thus 16 to 32 hours old.
	copySpacing = 16 * time.Hour
)

// A Copy is a snapshot that the node keeps for the data node.
type Copy struct {
	Number int          `json:"number"`
	Claim  sticky.Claim `json:"claim"`
	Origin Origin       `json:"origin"`
	// Time is when the copy last equalled the live data, by this node's clock.
	Time time.Time `json:"time"`
	// Counter is the counter of the data at that time. It is nil if the copy is not to be compared.
	Counter sticky.Counter `json:"counter,omitzero"`
	// IsAhead is true if a data node that does not wait for a newer copy has returned with older data than this copy has.
	// Only the user removes such a copy.
	IsAhead bool `json:"ahead,omitempty"`
}

// IsNewerThan reports whether the copy was made after the data had the given claim and counter.
func (c Copy) IsNewerThan(claim sticky.Claim, counter sticky.Counter) bool {
	return c.Claim.Is(claim) && counter.IsBehind(c.Counter)
}

// NewestAge returns the age of the first of some copies, or the zero value.
func NewestAge(copies []Copy) sticky.Age {
	if len(copies) == 0 {
		return sticky.Age{}
	}
	return sticky.AgeOf(copies[0].Claim, copies[0].Counter)
}

// CopyPath returns the folder of a copy.
func (d *Dir) CopyPath(number int) string {
	return filepath.Join(d.home, copyPrefix+strconv.Itoa(number))
}

// IncomingCopy returns the path at which to receive a copy for AddCopy.
func (d *Dir) IncomingCopy() string { return filepath.Join(d.home, "incoming-copy") }

// Copies returns the readable copies, newest first.
func (d *Dir) Copies() (copies []Copy) {
	for _, number := range d.copyNumbers() {
		var c Copy
		data, err := os.ReadFile(filepath.Join(d.CopyPath(number), copyFile))
		if err == nil && json.Unmarshal(data, &c) == nil {
			copies = append(copies, c)
		}
	}
	return copies
}

// copyNumbers returns the numbers of all folders of copies, highest first.
func (d *Dir) copyNumbers() (numbers []int) {
	entries, _ := os.ReadDir(d.home) // Most apps have no such folder.
	for _, e := range entries {
		if n, err := strconv.Atoi(strings.TrimPrefix(e.Name(), copyPrefix)); err == nil {
			numbers = append(numbers, n)
		}
	}
	slices.SortFunc(numbers, func(a, b int) int { return cmp.Compare(b, a) })
	return numbers
}

// CopiesAhead returns the copies with IsAhead, newest first.
func (d *Dir) CopiesAhead() []Copy {
	return slices.DeleteFunc(d.Copies(), func(c Copy) bool { return !c.IsAhead })
}

// KeepCopyAhead sets IsAhead for the copy with a number. That copy and the earlier ones lose their counters, so that no
// earlier copy takes its place when the user has deleted it.
func (d *Dir) KeepCopyAhead(number int) error {
	for _, c := range slices.Backward(d.Copies()) {
		if c.Number > number {
			break
		}
		c.Counter, c.IsAhead = nil, c.IsAhead || c.Number == number
		if err := d.describeCopy(d.CopyPath(c.Number), c); err != nil {
			return err
		}
	}
	return nil
}

// RenewCopy stores that the copy with c's number still equals the live data.
func (d *Dir) RenewCopy(c Copy) error { return d.describeCopy(d.CopyPath(c.Number), c) }

func (d *Dir) describeCopy(folder string, c Copy) error {
	data, err := json.Marshal(c)
	if err == nil {
		err = disk.Replace(filepath.Join(folder, copyFile), data, 0o600)
	}
	d.store.afterStep()
	return err
}

// AddCopy makes the complete IncomingCopy the newest copy, and then removes those that are no longer needed.
func (d *Dir) AddCopy(c Copy) error {
	numbers := d.copyNumbers()
	c.Number = slices.Max(append(numbers, 0)) + 1
	ordinary := slices.DeleteFunc(d.Copies(), func(c Copy) bool { return c.IsAhead })
	kept := append(chooseOlderCopies(ordinary, c.Time), chooseFormerCopy(ordinary, c.Claim)...)
	for _, ahead := range d.CopiesAhead() {
		kept = append(kept, ahead.Number)
	}
	err := d.describeCopy(d.IncomingCopy(), c)
	if err == nil {
		err = errors.Join(os.Rename(d.IncomingCopy(), d.CopyPath(c.Number)), disk.SyncDir(d.home))
	}
	for _, number := range numbers {
		if err == nil && !slices.Contains(kept, number) {
			err = d.removeCopy(number)
		}
	}
	return err
}

func (d *Dir) removeCopy(number int) error {
	d.store.afterStep()
	// Without its description, a half-removed folder is not taken for a copy.
	err := disk.Remove(filepath.Join(d.CopyPath(number), copyFile))
	d.store.afterStep()
	return errors.Join(err, snapshot.Remove(d.CopyPath(number)))
}

// DropOlderCopy makes room for a new copy. It removes the oldest one that is neither ahead nor the last of its
// generation, if any.
func (d *Dir) DropOlderCopy() error {
	copies := d.Copies()
	for i := len(copies) - 1; i > 0; i-- {
		if !copies[i].IsAhead && copies[i].Claim.Is(copies[i-1].Claim) {
			return d.removeCopy(copies[i].Number)
		}
	}
	return nil
}

// CopyRemains returns the folder to which giveUpCopies moves the other copies when one copy becomes the data of claim
// c.
func (d *Dir) CopyRemains(c sticky.Claim) string {
	return filepath.Join(d.home, "set-aside-copies-"+strconv.FormatInt(c.Generation, 10))
}

// CheckBorrowing returns an error if no copy may become the data, because giveUpCopies would break up a copy that is
// ahead.
func (d *Dir) CheckBorrowing() error {
	if ahead := d.CopiesAhead(); len(ahead) > 0 {
		return fmt.Errorf("that would consume the newer data in %s", d.CopyPath(ahead[0].Number))
	}
	return nil
}

// giveUpCopies removes the copy r.BorrowedCopy, because its files are hard-linked to the staged data, which the app
// will change. The other copies have hard links to these files too, so they are set aside with only the files that
// differ.
func (d *Dir) giveUpCopies(r Record) error {
	if r.BorrowedCopy == 0 {
		return nil
	}
	remains := d.CopyRemains(r.Mark.Staged)
	for _, number := range d.copyNumbers() {
		if number == r.BorrowedCopy {
			continue
		}
		path := d.CopyPath(number)
		err := errors.Join(os.MkdirAll(remains, 0o700), removeSameFiles(path, d.CopyPath(r.BorrowedCopy)))
		if err == nil {
			err = errors.Join(os.Rename(path, filepath.Join(remains, filepath.Base(path))), disk.SyncDir(remains))
		}
		if err != nil {
			return err
		}
		d.store.afterStep()
	}
	return errors.Join(d.removeCopy(r.BorrowedCopy), disk.SyncDir(d.home))
}

// removeSameFiles removes the files below dir that are hard links to those of the same names below other.
func removeSameFiles(dir, other string) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		twin, twinErr := os.Lstat(other + strings.TrimPrefix(path, dir))
		if err == nil && twinErr == nil && os.SameFile(info, twin) {
			return os.Remove(path)
		}
		return err
	})
}

// chooseOlderCopies returns the numbers of the copy that is about a day old, and of the one that will replace it.
func chooseOlderCopies(copies []Copy, now time.Time) []int {
	if len(copies) == 0 {
		return nil
	}
	older := slices.IndexFunc(copies, func(c Copy) bool { return now.Sub(c.Time) >= copySpacing })
	if older < 0 {
		older = len(copies) - 1
	}
	for _, c := range slices.Backward(copies[:older]) {
		if c.Time.Sub(copies[older].Time) >= copySpacing {
			return []int{copies[older].Number, c.Number}
		}
	}
	return []int{copies[older].Number}
}

// chooseFormerCopy returns the number of the last copy of the previous generation, if there is one. After a restore
// from an older source, nothing else may have its writes.
func chooseFormerCopy(copies []Copy, current sticky.Claim) []int {
	if i := slices.IndexFunc(copies, func(c Copy) bool { return !c.Claim.Is(current) }); i >= 0 {
		return []int{copies[i].Number}
	}
	return nil
}
