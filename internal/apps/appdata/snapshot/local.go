package snapshot

import (
	"context"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// CopyLocally takes a snapshot into the folder of a Receiver on this node. Unlike Sender.Copy, it also completes that
// folder if the data equals the Base. progress may be nil.
func CopyLocally(ctx context.Context, source Source, to *Receiver, progress func(done int64)) (Result, error) {
	s := Sender{Request: to.Handle, Cache: to.Dir + ".index", Progress: progress}
	defer os.Remove(s.Cache)
	return s.run(ctx, func(t *transfer) error {
		err := t.copyChanges(ctx, source)
		if err == nil && t.result.Unchanged {
			_, err = t.call(ctx, opCommit, 0, t.remote.sum[:])
		}
		return err
	})
}

// Equals reports whether live data has the content of a snapshot from OpenCopy. It does not pause the app. Owners and
// modes do not count, because the daemon itself changes them for a version with another user.
func (s *Snapshot) Equals(ctx context.Context, live Source) (bool, error) {
	live.ignoresAccess = true
	return live.matchesIndex(ctx, &s.index)
}

// ForEachFile calls visit with the path and the size of each regular file in the snapshot.
func (s *Snapshot) ForEachFile(visit func(path string, size int64)) error {
	return s.index.forEach(func(e entry) error {
		if e.Kind == datafile.File {
			visit(e.Path, e.Size)
		}
		return nil
	})
}

// OpenIdle returns a snapshot of private folders that no process uses. It reads the files only when they are needed, and
// so takes no space. The accounts need no access to the top folders.
func OpenIdle(ctx context.Context, source Source) (*Snapshot, error) {
	source.trustsTops = true
	x, err := buildIndex(source.Work, func(write func(entry) error) error {
		return source.walk(ctx, func(f *liveFile) error {
			if f.Kind == datafile.File {
				file, err := f.open(source.Accounts)
				if err != nil {
					return err
				}
				file.Close()
				f.stamp = stamp{inode: int64(f.stat.Ino), ctime: f.stat.Ctim.Nano()}
			}
			return write(f.entry)
		})
	})
	if err != nil {
		return nil, err
	}
	return &Snapshot{Bytes: x.Bytes, index: x, content: idleFolders(source.Folders)}, nil
}

// idleFolders is the content of a snapshot from OpenIdle.
type idleFolders map[string]string

func (idleFolders) close() {}

func (folders idleFolders) read(ctx context.Context, e entry, visit visitor) error {
	file, err := safepath.OpenFile(Source{Folders: folders}.Locate(e.Path), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	var stat unix.Stat_t
	if unix.Fstat(int(file.Fd()), &stat) != nil || e.stamp != (stamp{inode: int64(stat.Ino), ctime: stat.Ctim.Nano()}) {
		return fmt.Errorf("%s has changed meanwhile: try again", file.Name())
	}
	return readParts(ctx, file, e.Size, visit)
}

// Locate returns where a path of the snapshot is on disk, or "" if the source lacks its top folder.
func (s Source) Locate(path string) string {
	for name, folder := range s.Folders {
		if datafile.IsBelow(path, name) {
			return folder + path[len(name):]
		}
	}
	return ""
}
