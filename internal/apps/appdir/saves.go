package appdir

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// This file recognizes the copies of a shared file that hold no data of their own, and thus need not be set aside.

// savesFile is the record that maps a shared file to the save which the daemon has last moved there.
const savesFile = "saves.json"

// A save identifies the content that an app has stored by renaming.
type save struct {
	Size int64 `json:"size"`
	// Modified is in nanoseconds since the Unix epoch.
	Modified int64 `json:"modified"`
	// AtStop is true if the app has ever saved the file while it was being replaced.
	AtStop bool `json:"at_stop,omitempty"`
}

// describeSave returns false unless name is a regular file without companions.
func (d Dir) describeSave(name string) (save, bool) {
	info, err := d.root.Lstat(name)
	if err != nil || !d.hasOwnFile(name) || len(d.companionsOf(name)) > 0 {
		return save{}, false
	}
	return save{Size: info.Size(), Modified: info.ModTime().UnixNano()}, true
}

func (r Records) readSaves() (saves map[string]save) {
	if r.read(savesFile, &saves) != nil || saves == nil { // Without the record, one more copy is set aside.
		return map[string]save{}
	}
	return saves
}

func (d Dir) recordSave(shared string) error {
	saves := d.Records.readSaves()
	now, _ := d.describeSave(shared)
	now.AtStop = saves[shared].AtStop
	saves[shared] = now
	return d.changed(d.Records.write(savesFile, saves))
}

func (d Dir) recordSaveAtStop(shared string) error {
	saves := d.Records.readSaves()
	last := saves[shared]
	last.AtStop = true
	saves[shared] = last
	return d.changed(d.Records.write(savesFile, saves))
}

// maySaveAtStop reports whether the app is known to save a shared file by renaming, which it might do only when it stops.
func (d Dir) maySaveAtStop(name string) bool {
	shared := path.Join(sharedFolder, name)
	last, isRecorded := d.Records.readSaves()[shared]
	if d.isDatabase(shared) { // A database that has changed in place since had merely lost its link.
		return last.AtStop || d.isEarlierSave(shared)
	}
	return isRecorded || d.Exists(path.Join(UnsharedFolder, shared)) // Older releases have kept no record.
}

// isEarlierSave reports whether a shared file has not changed since the app saved it. The app meant to replace that
// content when it saved the file again.
func (d Dir) isEarlierSave(shared string) bool {
	now, isFile := d.describeSave(shared)
	last := d.Records.readSaves()[shared]
	return isFile && now.Size == last.Size && now.Modified == last.Modified
}

// isDuplicate reports whether two regular files without companions have the same content.
func (d Dir) isDuplicate(name, other string) bool {
	a, isFileA := d.describeSave(name)
	b, isFileB := d.describeSave(other)
	if !isFileA || !isFileB || a.Size != b.Size {
		return false
	}
	sum := d.hashFile(name, a.Size)
	return sum != nil && bytes.Equal(sum, d.hashFile(other, b.Size))
}

// hashFile returns nil if a file cannot be read, or does not have the given size.
func (d Dir) hashFile(name string, size int64) []byte {
	file, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer file.Close()
	sum := sha256.New()
	// Unlike Read, ReadAt does not block if the app has replaced the file by a FIFO.
	if n, err := io.Copy(sum, io.NewSectionReader(file, 0, size+1)); err != nil || n != size {
		return nil
	}
	return sum.Sum(nil)
}
