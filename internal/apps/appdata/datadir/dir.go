package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
)

const (
	// claimFile is the file in the folder Shared that has a countedClaim. It is replaced by renaming nextClaimFile.
	claimFile, nextClaimFile = ".supvisors-data", ".supvisors-data.new"
	// maxClaimSize is the number of bytes of claimFile that every release reads.
	maxClaimSize = 4096
)

// A countedClaim is the mark that the data carries. A mark that an older release has stored may have no counter.
type countedClaim struct {
	sticky.Claim
	Counter sticky.Counter `json:"counter,omitzero"`
}

// maxMissedGenerations limits how far claimFile may be ahead of the record. The app's user can replace that file, and
// must not make the generation overflow.
const maxMissedGenerations = 1_000_000

// ErrOvertaken means that the node has learned of another claim while it prepared one.
var ErrOvertaken = errors.New("another move or restore has changed the data meanwhile: see supervisorctl data")

// A Dir is the data of one app on this node. It is safe for concurrent use.
type Dir struct {
	store *Store
	app   string
	// home is the app's folder in the state folder.
	home string

	// changeMu is held during each change on disk.
	changeMu sync.Mutex

	// mu guards the fields below, and is never held during I/O.
	mu     sync.Mutex
	record Record
	// isStored is true once a write of the record has begun.
	isStored bool
	// found and counter are the content of claimFile, and staged is the claim whose staged data was found.
	found, staged sticky.Claim
	counter       sticky.Counter
	// lostFolder is a folder that is missing from the data whose claim is in d.found. It is "" if none is missing.
	lostFolder string
}

// Home returns the folder for the app's copies and temporary files. It may not exist.
func (d *Dir) Home() string { return d.home }

// Record returns what the node has stored. The caller must not modify its map and slices.
func (d *Dir) Record() Record {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.record
}

// Mark returns the stored mark, without the claims whose data Check has not found. It never blocks.
func (d *Dir) Mark() sticky.Mark {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.record.Mark
	if m.Live.Is(m.Known) && (!m.Live.Is(d.found) || d.lostFolder != "") {
		m.Live = sticky.Claim{}
	}
	if !m.Staged.Is(d.staged) {
		m.Staged = sticky.Claim{}
	}
	return m
}

// HasOutdatedData reports whether this is the data node, and Check has found data with an earlier claim. It never blocks.
func (d *Dir) HasOutdatedData() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.record.Mark
	isSettled := m.Live.Is(m.Known) && m.Staged.IsZero() && d.record.Clearing == ""
	return m.Known.Node == d.store.node && isSettled && !d.found.IsZero() && m.Known.Beats(d.found)
}

// Update durably changes the record.
func (d *Dir) Update(change func(*Record)) error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	return d.update(change)
}

func (d *Dir) update(change func(*Record)) error {
	r := d.Record()
	change(&r)
	d.locked(func() { d.isStored = true })
	if err := d.store.save(d.app, r); err != nil {
		return err
	}
	d.locked(func() { d.record = r })
	return nil
}

func (d *Dir) locked(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
}

// lockWithReserve locks d.changeMu, and frees the state folder's reserved disk space until unlock is called. It is for
// the steps that move data away from this node, which must succeed on a full disk. Other changes do not free the
// reserve, because a running app might take that space.
func (d *Dir) lockWithReserve() (unlock func()) {
	d.changeMu.Lock()
	hadReserve := d.store.state.FreeReserve()
	return func() {
		if hadReserve {
			d.store.state.FillReserve()
		}
		d.changeMu.Unlock()
	}
}

// SetFolders records where the version in use has its data. A folder of another version remains part of the data while it
// has files, unless isTaken returns true for its name. SetFolders has no effect while data is staged or is being set aside.
func (d *Dir) SetFolders(declared Folders, isTaken func(name string) bool) error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	r, folders := d.Record(), maps.Clone(declared)
	for name, path := range r.Folders {
		if folders[name] == "" && !isTaken(name) && (Folders{name: path}).HasFiles() {
			folders[name] = path
		}
	}
	switch {
	case maps.Equal(r.Folders, folders), r.Clearing != "", !r.Mark.Staged.IsZero():
		return nil
	case r.Mark.Known.IsZero() && len(folders) == 1 && len(r.Folders) <= 1: // There is no state directory to remember.
		d.locked(func() { d.record.Folders = folders })
		return nil
	}
	return d.update(func(r *Record) { r.Folders = folders })
}

// Check looks whether the marked data exists. Data that returns, such as a volume that is mounted late, is live again.
func (d *Dir) Check() error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	r := d.Record()
	isDataNode := r.Mark.Known.Node == d.store.node
	if !isDataNode && r.Mark.Live.IsZero() && r.Mark.Staged.IsZero() {
		return nil
	}
	counted, err := r.Folders.readCountedClaim()
	if err != nil {
		return err
	}
	found, staged := counted.Claim, r.Mark.Staged
	if !staged.IsZero() {
		err = d.forEachStaged(r, func(_ place, _ *os.File) error { return nil })
	}
	if errors.Is(err, fs.ErrNotExist) {
		staged = sticky.Claim{}
	} else if err != nil {
		return err
	}
	isCurrent := isDataNode && found.Node == d.store.node && !r.Mark.Known.Beats(found) &&
		found.Generation-r.Mark.Known.Generation < maxMissedGenerations
	if isCurrent && !found.Is(r.Mark.Live) && staged.IsZero() && r.Clearing == "" {
		// The state folder was lost, or comes from a backup.
		r.Mark, r.IsInstalling = sticky.Mark{Known: found, Live: found}, false
		r.Inventory = r.guessInventory()
		r.Export.IsUnknown = r.Export.Time.IsZero()
		d.locked(func() { d.found = sticky.Claim{} }) // The data is not live before its inventory.
		if err := d.update(func(stored *Record) { *stored = r }); err != nil {
			return err
		}
	}
	var lost string
	if found.Is(r.Mark.Live) && found.Is(r.Mark.Known) {
		lost = d.takeInventory()
	}
	d.locked(func() { d.found, d.counter, d.staged, d.lostFolder = found, counted.Counter, staged, lost })
	return nil
}

// Claim marks the data that is in the app's folders as live.
func (d *Dir) Claim(c sticky.Claim) error {
	unlock := d.lockWithReserve()
	defer unlock()
	r := d.Record()
	if r.Mark.Known.Generation >= c.Generation {
		return ErrOvertaken
	}
	c.BeganEmpty = r.Folders.isEmpty()
	if err := d.writeClaim(c); err != nil {
		return err
	}
	return d.update(func(r *Record) {
		r.Mark.Known, r.Mark.Live = c, c
		r.CopyTime, r.Clearing = time.Time{}, ""
	})
}

// Learn stores a claim as the best known one, unless the node knows a better one.
func (d *Dir) Learn(c sticky.Claim) error {
	return d.Update(func(r *Record) {
		if !r.Mark.Known.Beats(c) {
			r.Mark.Known = c
		}
	})
}

// HandOver commits a move away from this node by storing the claim next. It returns ErrOvertaken if the best known
// claim is no longer previous.
func (d *Dir) HandOver(previous, next sticky.Claim) error {
	unlock := d.lockWithReserve()
	defer unlock()
	if !d.Record().Mark.Known.Is(previous) {
		return ErrOvertaken
	}
	return d.update(func(r *Record) { r.Mark.Known, r.Handover = next, next })
}

// Unmark removes the mark from the data of an app that is no longer sticky.
func (d *Dir) Unmark() error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	r := d.Record()
	if r.Mark.Known.Node != "" {
		return nil
	}
	r.Folders.removeClaim()
	return d.update(func(r *Record) { r.Mark.Live = sticky.Claim{} })
}

// Displace forgets the app, and moves its copies into a folder in the state folder.
func (d *Dir) Displace(folder string) error {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	if d.Record().Mark.Known.IsZero() {
		return nil
	}
	d.Record().Folders.removeClaim()
	err := os.MkdirAll(folder, 0o700)
	if err == nil {
		err = os.Rename(d.home, filepath.Join(folder, state.AppDataFolder))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(disk.SyncDir(folder), d.update(func(r *Record) { *r = Record{} }))
}

// Counter returns the counter of the data at the last check, or nil if the data does not have the claim c. It never
// blocks.
func (d *Dir) Counter(c sticky.Claim) sticky.Counter {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.found.Is(c) {
		return nil
	}
	return d.counter
}

// LiveAge returns the age of the data that Mark().Live names, as of the last check. It never blocks.
func (d *Dir) LiveAge() sticky.Age {
	live := d.Mark().Live
	if live.IsZero() {
		return sticky.Age{}
	}
	return sticky.AgeOf(live, d.Counter(live))
}

// RaiseCounter durably counts a copy to a node, and returns the new counter. It fails unless the data still has the
// claim c and the counter that the receiver has compared. The mark stays valid after any failure.
func (d *Dir) RaiseCounter(c sticky.Claim, compared sticky.Counter, receiver string) (sticky.Counter, error) {
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	found, err := d.Record().Folders.readCountedClaim()
	if err != nil {
		return nil, err
	}
	if !found.Is(c) || !maps.Equal(found.Counter, compared) {
		return nil, errors.New("the data was replaced during the copy")
	}
	found.Counter = compared.Raise(receiver)
	return found.Counter, d.replaceClaimFile(found)
}

// writeClaim marks the data of a new generation. The file counts only once the record has the same claim.
func (d *Dir) writeClaim(c sticky.Claim) error {
	if err := d.replaceClaimFile(countedClaim{Claim: c, Counter: sticky.Counter{}}); err != nil {
		return err
	}
	d.locked(func() { d.lostFolder = "" })
	return nil
}

func (d *Dir) replaceClaimFile(c countedClaim) error {
	data, _ := json.Marshal(c) // Encoding this type cannot fail.
	if len(data) > maxClaimSize {
		return errors.New("the mark of the data has counters for too many nodes: to reset them, use supervisorctl data move")
	}
	shared, err := openData(d.Record().Folders[Shared], true)
	if err != nil {
		return err
	}
	defer shared.Close()
	_ = unix.Unlinkat(fd(shared), nextClaimFile, 0) // If the file stays, its creation fails.
	file, err := openAt(shared, nextClaimFile, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return fmt.Errorf("mark the data: %w", err)
	}
	_, err = file.Write(append(data, '\n'))
	// An app that packs its own folder must be able to read the file.
	err = errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close())
	d.store.afterStep()
	if err == nil {
		err = errors.Join(unix.Renameat(fd(shared), nextClaimFile, fd(shared), claimFile), shared.Sync())
	}
	if err != nil {
		return fmt.Errorf("mark the data: %w", err)
	}
	d.store.afterStep()
	d.locked(func() { d.found, d.counter = c.Claim, c.Counter })
	return nil
}

// ReadClaim returns the claim that the data carries. It is zero if the data or its mark is missing or damaged.
func (f Folders) ReadClaim() (sticky.Claim, error) {
	c, err := f.readCountedClaim()
	return c.Claim, err
}

func (f Folders) readCountedClaim() (c countedClaim, err error) {
	shared, err := openData(f[Shared], false)
	if err != nil {
		return c, ignoreMissing(err)
	}
	defer shared.Close()
	file, err := openAt(shared, claimFile, unix.O_RDONLY)
	if err != nil {
		return c, ignoreMissing(err)
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return c, err
	}
	data, err := io.ReadAll(io.LimitReader(file, maxClaimSize))
	if json.Unmarshal(data, &c) != nil {
		c = countedClaim{}
	}
	return c, err
}

// removeClaim ignores errors, because an outdated claim does no harm.
func (f Folders) removeClaim() {
	if shared, err := openData(f[Shared], false); err == nil {
		_ = unix.Unlinkat(fd(shared), claimFile, 0)
		shared.Close()
	}
}
