package appdir

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// baselineSuffix follows the name of a version's folder in the name of the record that holds its baseline.
const baselineSuffix = ".baseline"

// A baseline describes the folder of a version at the end of its prepare command.
type baseline struct {
	fileStates
	// Disposable is the version's own option of that name. It applies if no other version follows.
	Disposable []string `json:"disposable,omitempty"`
	// Generated lists the files that the daemon writes into the folder from templates.
	Generated []string `json:"generated,omitempty"`
	// IsOfRelease is true for a [release:x], whose versions have no options of their own.
	IsOfRelease bool `json:"of_release,omitempty"`
	// FirstUse is when prepare ended under an older release that recorded no baseline. It is set only if the version
	// has been rebuilt since.
	FirstUse time.Time `json:"first_use,omitzero"`
}

// isPrepared reports whether a file that is not a database is as the upload or prepare has left it.
func (b *baseline) isPrepared(e entry) bool {
	// A file that is copied into the folder later may have an old modification time, but its ctime is new.
	predatesUse := !time.Unix(e.stat.Ctim.Unix()).After(b.FirstUse)
	return predatesUse || b.has(e) || slices.Contains(b.Generated, e.name)
}

// fileStates recognizes the files that have not changed since a moment.
type fileStates struct {
	// Files has the sorted stamps of the regular files.
	Files []byte `json:"files"`
	// Databases has the contents of the SQLite databases by name. A baseline of an older release may lack them.
	Databases map[string]databaseContent `json:"databases,omitempty"`
}

// A stamp identifies the state of a file. It begins with a SHA-256 prefix of the size, the second of the last
// modification and the name, and ends with the nanoseconds. It has neither the inode nor the time of the last status
// change, which a restore and a new owner would alter.
type stamp [stampKeySize + 4]byte

const stampKeySize = 8

func stampOf(e entry) (s stamp) {
	seconds, nanoseconds := e.stat.Mtim.Unix()
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %s", e.stat.Size, seconds, e.name))
	copy(s[:], sum[:stampKeySize])
	binary.BigEndian.PutUint32(s[stampKeySize:], uint32(nanoseconds))
	return s
}

// has reports whether a file is unchanged.
func (b *fileStates) has(e entry) bool {
	s := stampOf(e)
	want := s[:]
	if e.stat.Mtim.Nsec == 0 { // A restore with tar drops the nanoseconds.
		want = s[:stampKeySize]
	}
	_, isFound := sort.Find(len(b.Files)/len(s), func(i int) int {
		return bytes.Compare(want, b.Files[i*len(s):][:len(want)])
	})
	return isFound
}

// hasDatabase is like has, but ignores a change of a database's header alone. A reader that selects a journal mode makes
// such a change.
func (b *fileStates) hasDatabase(e entry) bool {
	before, isKnown := b.Databases[e.name]
	return b.has(e) || isKnown && before.Size == e.stat.Size && before.Sum != "" && before == e.readContent()
}

// add records a file. The caller must call sort after the last one. earlier may be nil, and saves reading a database again.
func (b *fileStates) add(e entry, earlier *fileStates) {
	s := stampOf(e)
	b.Files = append(b.Files, s[:]...)
	if !e.mayBeDatabase() || !e.isDatabase() {
		return
	}
	if b.Databases == nil {
		b.Databases = map[string]databaseContent{}
	}
	if earlier != nil && earlier.has(e) {
		b.Databases[e.name] = earlier.Databases[e.name]
	} else {
		b.Databases[e.name] = e.readContent()
	}
}

func (b *fileStates) sort() {
	stamps := slices.SortedFunc(slices.Chunk(b.Files, len(stamp{})), bytes.Compare)
	b.Files = slices.Concat(slices.CompactFunc(stamps, bytes.Equal)...)
}

func baselineFile(folder string) string { return path.Base(folder) + baselineSuffix }

// recordBaseline stores the present state of a version's folder.
func (d Dir) recordBaseline(ctx context.Context, folder string) error {
	b := baseline{IsOfRelease: d.App == nil, Generated: d.findGenerated()}
	if d.IsRebuilding {
		if earlier := d.Records.readBaseline(folder); earlier != nil {
			b.Files, b.FirstUse = earlier.Files, earlier.FirstUse
		} else if configuration, err := os.Stat(d.Records.path(path.Base(folder))); err == nil { // See predatesUse.
			b.FirstUse = configuration.ModTime()
		}
	}
	err := d.inFolder(folder, func(top entry) error {
		return top.forEachFile(ctx, func(file entry) {
			b.add(file, nil)
			if name, isSeed := strings.CutPrefix(file.name, seedsFolder+"/"); isSeed {
				file.name = name // The file will have this name in the shared folder.
				b.add(file, nil)
			}
		})
	})
	if err != nil {
		return err
	}
	b.sort()
	if d.App != nil {
		b.Disposable = d.App.Disposable
	}
	return d.changed(d.Records.write(baselineFile(folder), b))
}

// findGenerated returns the TemplateTargets that lie in the folder of a version, relative to that folder.
func (d Dir) findGenerated() (names []string) {
	for _, target := range d.TemplateTargets {
		if name, isInside := strings.CutPrefix(target, path.Join(d.Path, CurrentLink)+"/"); isInside {
			names = append(names, name)
		} else if rest, isInside := strings.CutPrefix(target, path.Join(d.Path, VersionsFolder)+"/"); isInside {
			_, name, _ := strings.Cut(rest, "/")
			names = append(names, name)
		}
	}
	return names
}

// readBaseline returns nil if an older release has installed the version. A damaged baseline is empty, so that all
// files count as written.
func (r Records) readBaseline(folder string) *baseline {
	var b baseline
	switch err := r.read(baselineFile(folder), &b); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return &baseline{}
	}
	return &b
}

func (r Records) removeBaseline(folder string) error {
	return disk.Remove(r.path(baselineFile(folder)))
}

// copyBaseline makes the baseline of a folder available under the name that the folder is about to get.
func (r Records) copyBaseline(from, to string) error {
	if b := r.readBaseline(from); b != nil {
		return r.write(baselineFile(to), b)
	}
	return r.removeBaseline(to)
}
