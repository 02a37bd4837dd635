package appdir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// These suffixes follow the number of a version in the names of its records.
const (
	// ArchiveSuffix marks the version's archive, which nodes that catch up later fetch. The file also shows that the
	// daemon has created the version's folder.
	ArchiveSuffix = ".archive"
	// incompleteSuffix marks an empty file that exists while the version's folder is being unpacked and prepared, so
	// that the daemon does not trust that folder after a crash.
	incompleteSuffix = ".incomplete"
	// sharedLaterSuffix marks a list of the paths that became shared while the version ran, and of the shared files,
	// whose links a program can replace. The version's last processes may still write there, so its removal checks
	// these paths again.
	sharedLaterSuffix = ".shared-later"
)

// originalLinkFile stores the target that CurrentLink had before the first version.
const originalLinkFile = "older-link"

// Records is the path of the folder in which the daemon keeps what it knows about a Dir. It is part of the state
// folder, so the app's user cannot change it.
type Records string

func (r Records) path(file string) string { return filepath.Join(string(r), file) }

func recordOf(number int, suffix string) string { return strconv.Itoa(number) + suffix }

func (r Records) has(file string) bool {
	_, err := os.Stat(r.path(file))
	return err == nil
}

func (r Records) read(file string, value any) error {
	data, err := os.ReadFile(r.path(file))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, value)
}

func (r Records) write(file string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return disk.Replace(r.path(file), data, 0o600)
}

// ArchivePath returns the path of a version's archive.
func (r Records) ArchivePath(number int) string { return r.path(recordOf(number, ArchiveSuffix)) }

// Numbers returns the numbers of the versions whose folders the daemon has created. A number may appear twice.
func (r Records) Numbers() (numbers []int) {
	entries, _ := os.ReadDir(string(r)) // The folder may not exist yet.
	for _, e := range entries {
		stem := strings.TrimSuffix(strings.TrimSuffix(e.Name(), ArchiveSuffix), incompleteSuffix)
		if number, err := strconv.Atoi(stem); err == nil {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// MarkIncomplete records that the folder of a version is being built.
func (r Records) MarkIncomplete(number int) error {
	if err := os.MkdirAll(string(r), 0o700); err != nil {
		return err
	}
	return disk.Replace(r.path(recordOf(number, incompleteSuffix)), nil, 0o600)
}

// ClearIncomplete undoes MarkIncomplete.
func (r Records) ClearIncomplete(number int) error {
	return disk.Remove(r.path(recordOf(number, incompleteSuffix)))
}

// HasUnfinishedMove reports whether a crash may have interrupted a move of data.
func (r Records) HasUnfinishedMove() bool {
	_, err := os.Stat(r.path(moveFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// OriginalLink returns the target that CurrentLink had before the first version, or "" if there was no such link.
func (r Records) OriginalLink() string {
	target, _ := os.ReadFile(r.path(originalLinkFile))
	return string(target)
}

// SaveOriginalLink stores the result of OriginalLink.
func (r Records) SaveOriginalLink(target string) error {
	return disk.Replace(r.path(originalLinkFile), []byte(target), 0o600)
}

// ForgetOriginalLink undoes SaveOriginalLink.
func (r Records) ForgetOriginalLink() error { return disk.Remove(r.path(originalLinkFile)) }

func (r Records) readSharedLater(number int) (items []string, err error) {
	err = r.read(recordOf(number, sharedLaterSuffix), &items)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return items, err
}

// addSharedLater adds items to the records with sharedLaterSuffix of some versions.
func (r Records) addSharedLater(folders, added []string) error {
	for _, folder := range folders {
		number := NumberOf(folder)
		items, _ := r.readSharedLater(number) // A damaged list is replaced.
		if number == 0 || !slices.ContainsFunc(added, func(item string) bool { return !slices.Contains(items, item) }) {
			continue
		}
		items = append(items, added...)
		slices.Sort(items)
		if err := r.write(recordOf(number, sharedLaterSuffix), slices.Compact(items)); err != nil {
			return err
		}
	}
	return nil
}
