package archive

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"strings"
)

// maxPadding is how much may follow the end of a tar archive. It is read for the sake of the checksum behind it.
const maxPadding = 16 << 20

func readTar(plain io.Reader, t *tree) error {
	for r := tar.NewReader(plain); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // the tree refuses it by name
			return damaged(err)
		}
		if h.Typeflag == tar.TypeXGlobalHeader { // git archive writes one
			continue
		}
		e := entry{name: h.Name, mode: h.FileInfo().Mode(), modified: h.ModTime, target: h.Linkname, hard: h.Typeflag == tar.TypeLink, content: r}
		if err := t.add(e); err != nil {
			return err
		}
	}
	if _, err := io.CopyN(io.Discard, plain, maxPadding); err != nil && err != io.EOF {
		return damaged(err)
	}
	return nil
}

// maxDirectory bounds the directory of a zip archive, which is held in memory.
const maxDirectory = 128 << 20

// rationed reads a file until its ration is used up.
type rationed struct {
	file *os.File
	left int64
}

func (r *rationed) ReadAt(p []byte, at int64) (int, error) {
	if r.left -= int64(len(p)); r.left < 0 {
		return 0, errors.New("its list of files has more than 128 MB; use tar")
	}
	return r.file.ReadAt(p, at)
}

func readZip(archive *os.File, t *tree) error {
	info, err := archive.Stat()
	if err != nil {
		return err
	}
	from := &rationed{archive, maxDirectory}
	r, err := zip.NewReader(from, info.Size())
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return damaged(err)
	}
	from.left = math.MaxInt64
	for _, f := range r.File {
		if !strings.HasPrefix(f.Name, "__MACOSX/") { // the Finder adds it beside the folder at the top
			if err := addZipped(f, t); err != nil {
				return err
			}
		}
	}
	return nil
}

func addZipped(f *zip.File, t *tree) error {
	const unix, macOS, maxTarget = 3, 19, 4096
	content, err := f.Open()
	if err != nil {
		return damaged(err)
	}
	defer content.Close()
	e := entry{name: f.Name, mode: f.Mode(), modified: f.Modified, content: content}
	if system := f.CreatorVersion >> 8; system != unix && system != macOS || e.mode.Perm() == 0 { // it has no modes, and may have backslashes
		if e.name, e.mode = strings.ReplaceAll(e.name, `\`, "/"), 0o644; strings.HasSuffix(e.name, "/") || f.Mode().IsDir() {
			e.mode = fs.ModeDir | 0o755
		}
	}
	if e.mode&fs.ModeSymlink != 0 {
		target, err := io.ReadAll(io.LimitReader(content, maxTarget))
		if e.target = string(target); err != nil {
			return damaged(err)
		}
	}
	return t.add(e)
}
