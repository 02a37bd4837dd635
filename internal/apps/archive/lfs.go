package archive

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync"
)

// A Git LFS pointer is a short text that replaces a file until its content is fetched. These constants bound its size.
const minPointerBytes, maxPointerBytes = 100, 1024

var pointerPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^version https://(git-lfs|hawser)\.github\.com/spec/v1\r?\n` +
		`(ext-.*\n)*oid sha256:[0-9a-f]{64}\r?\nsize \d+\s*$`)
})

func (e entry) mayBeLFSPointer() bool {
	return e.mode.IsRegular() && !e.isHardLink && minPointerBytes <= e.size && e.size <= maxPointerBytes
}

// appendIfLFSPointer reads the content of a file, and appends its name if it is a pointer.
func appendIfLFSPointer(names []string, name string, content io.Reader) ([]string, error) {
	text, err := io.ReadAll(io.LimitReader(content, maxPointerBytes))
	if pointerPattern().Match(text) {
		names = append(names, name)
	}
	return names, err
}

// FindLFSPointers returns the listed files that are pointers of Git LFS.
func (f *Folder) FindLFSPointers() (names []string) {
	for _, e := range f.entries {
		if !e.mayBeLFSPointer() {
			continue
		}
		// Pack reports the files that cannot be read.
		if file, err := os.Open(filepath.Join(f.path, e.name)); err == nil {
			names, _ = appendIfLFSPointer(names, e.name, file)
			file.Close()
		}
	}
	return names
}
