package appdir

import (
	"context"
	"encoding/hex"
	"errors"
	"path"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// This file has the two ways in which the next version can get a written file that is not shared: its upload has the
// same file, or the node carries the file over.

// placeInNext returns the path at which the next version finds a file, without a shared link.
func (s Switch) placeInNext(name string) string {
	if findCovering(s.Dir.Shared, name) != "" {
		return path.Join(sharedFolder, name)
	}
	return path.Join(s.next(), name)
}

// isInNext reports whether the next version has a file of another version's folder with the same content, or was uploaded
// with it and may have changed it since.
func (w *walker) isInNext(folder, name string) bool {
	return w.To > 0 && (w.Dir.isDuplicate(path.Join(folder, name), w.placeInNext(name)) ||
		w.nextUpload().MatchesFile(w.Dir.root, folder, name))
}

// A FileSum identifies the content of a file in the folder of a version.
type FileSum struct {
	Name string `json:"name"`
	// Sum is a SHA-256 in hexadecimal.
	Sum string `json:"sum"`
}

// maxSummedFiles and maxSummedBytes limit the work of SumWritten.
const maxSummedFiles, maxSummedBytes = 20_000, 256 << 20

var errNoSums = errors.New("the written files cannot be compared")

// SumWritten returns the sums of the written files that a deploy would leave in the folders of the running versions. It
// returns nil if they are too many, or include a database, which goes on changing.
func (s Switch) SumWritten(ctx context.Context) (sums []FileSum) {
	var size int64
	err := s.newWalkerFor(ctx, survey.Deploy).run(func(f file) error {
		if f.site.place != survey.InVersion || !f.kind.IsWritten() {
			return nil
		}
		size += f.stat.Size
		isPlain := f.kind == survey.WrittenFile || f.kind == survey.ChangedUpload
		if !isPlain || size > maxSummedBytes || len(sums) == maxSummedFiles {
			return errNoSums
		}
		sum := s.Dir.hashFile(path.Join(f.site.versionFolder(), f.name), f.stat.Size)
		if sum == nil {
			return errNoSums
		}
		sums = append(sums, FileSum{Name: f.name, Sum: hex.EncodeToString(sum)})
		return nil
	})
	if err != nil {
		return nil
	}
	return sums
}

// CarryOverUploads gives the next version the uploads that a replaced or withdrawn version has stored in its own folder,
// and returns their number. It overwrites nothing, and both versions have each file afterwards. Other files stay where
// they are, because the next version may have read their names at its start, or may need them to match its own code.
func (s Switch) CarryOverUploads(ctx context.Context) (count int, err error) {
	d := s.Dir
	err = s.newWalkerFor(ctx, survey.Replaced).run(func(f file) error {
		isUpload := isLikeUpload(f.name) || isBelow(uploadFolderNames, f.name)
		if f.kind != survey.WrittenFile || !f.isFile() || !isUpload {
			return nil
		}
		// A survey finds the files that cannot be linked.
		from, to := path.Join(f.site.versionFolder(), f.name), s.placeInNext(f.name)
		if !d.crossesLink(to) && d.makeFolder(path.Dir(to)) == nil && d.root.Link(from, to) == nil {
			count++
		}
		return nil
	})
	if count > 0 {
		err = errors.Join(err, d.sync(unix.Syncfs))
	}
	return count, err
}
