// Package archive unpacks the archive of a release: tar, also with gzip or zstd, or zip. It writes nothing outside the new folder, and its memory does
// not grow with the size of the files.
package archive

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/klauspost/compress/zstd"
)

// MaxEntries bounds the files, folders and links of an archive.
const MaxEntries = 1_000_000

// MaxDepth bounds the components of a path in an archive, and of the target of a link. Each operation on a file walks
// its whole path, so the time for nested folders grows with the square of their depth.
const MaxDepth = 128

// maxWindow bounds the memory of zstd. It is the limit of the command zstd without --long.
const maxWindow = 128 << 20

// ErrTooLarge says that the files have more than MaxBytes.
var ErrTooLarge = errors.New("the files are too large")

// Options say how files are written.
type Options struct {
	MaxBytes int64 // of all files together
	UID, GID int   // of their owner; -1 leaves them
}

// Unpack makes the folder name in parent of an archive. If the archive has one folder at its top and nothing else, that folder is left out. The folder appears
// whole or not at all; meanwhile it has the name that Unfinished returns.
func Unpack(ctx context.Context, archive *os.File, parent *os.Root, name string, o Options) error {
	unfinished := Unfinished(name)
	if err := errors.Join(Remove(parent, unfinished), parent.Mkdir(unfinished, 0o700)); err != nil { // no other user gets in before the end
		return err
	}
	defer Remove(parent, unfinished) // an error leaves it to the next try
	if err := parent.Mkdir(unfinished+"/files", 0o755); err != nil {
		return err
	}
	root, err := parent.OpenRoot(unfinished + "/files")
	if err != nil {
		return err
	}
	defer root.Close()
	t := &tree{ctx: ctx, root: root, Options: o}
	if err := errors.Join(t.own(".", 0o755), read(archive, t)); err != nil {
		return err
	}
	top, err := t.finish()
	if err != nil {
		return err
	}
	return parent.Rename(unfinished+"/files"+top, name)
}

// Unfinished returns the name that a folder has while it is unpacked.
func Unfinished(name string) string { return "." + name + ".tmp" }

// Remove removes a folder with all in it, even folders that their owner may not write, such as the module cache of Go.
func Remove(parent *os.Root, name string) error {
	if parent.RemoveAll(name) == nil {
		return nil
	}
	_ = fs.WalkDir(parent.FS(), name, func(path string, e fs.DirEntry, err error) error { // the second try reports what is left
		if err == nil && e.IsDir() {
			_ = parent.Chmod(path, 0o700)
		}
		return nil
	})
	return parent.RemoveAll(name)
}

// read knows the format by the first bytes, whatever the file is called.
func read(archive *os.File, t *tree) error {
	packed := bufio.NewReaderSize(archive, 64<<10)
	magic, _ := packed.Peek(6) // a shorter file is no archive, as tar finds out
	switch has := func(prefix string) bool { return bytes.HasPrefix(magic, []byte(prefix)) }; {
	case has("PK\x03\x04"), has("PK\x05\x06"):
		return readZip(archive, t)
	case has("\x1f\x8b"):
		plain, err := gzip.NewReader(packed)
		if err != nil {
			return damaged(err)
		}
		return readTar(plain, t)
	case has("\x28\xb5\x2f\xfd"), has("\x50\x2a\x4d\x18"): // the second is the first frame of pzstd
		plain, err := zstd.NewReader(packed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return err
		}
		defer plain.Close()
		return readTar(plain, t)
	case has("\xfd7zXZ"), has("BZh9"):
		return errors.New("xz and bzip2 are not read: pack it as " + formats)
	}
	return readTar(packed, t)
}

const formats = ".tar, .tar.gz, .tar.zst or .zip"

func damaged(err error) error { return fmt.Errorf("it is damaged, or no %s: %w", formats, err) }
