package upload

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/scaffold"
)

// IgnoredPaths lists the topmost paths that an upload lacks only because Git ignores them. The app may need some of
// them, such as its settings. The list is in the order of the folder's scan, and folder names end with a slash.
type IgnoredPaths []string

// add records a path of the project in folder, unless it holds dependencies or build results.
func (p *IgnoredPaths) add(folder, name string, isDir bool) {
	if isDir {
		if _, err := os.Stat(filepath.Join(folder, name, "pyvenv.cfg")); err == nil {
			return
		}
		name += "/"
	}
	if !slices.ContainsFunc(strings.Split(path.Dir(name), "/"), scaffold.IsGeneratedFolder) {
		*p = append(*p, name)
	}
}

// Sum returns the value of ops.IgnoredHeader.
func (p IgnoredPaths) Sum() string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(p, "\x00"))))
}

// String lists the paths for a message.
func (p IgnoredPaths) String() string { return listPaths(slices.Clone(p)) }
