package ctl

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/scaffold"
)

// ignoredPaths lists the topmost paths that an upload lacks only because Git ignores them. The app may need some of
// them, such as its settings.
type ignoredPaths struct {
	// names is in the order of the folder's scan. The name of a folder ends with a slash.
	names      []string
	isReported bool
}

// add records a path of the project in folder, unless it holds dependencies or build results.
func (p *ignoredPaths) add(folder, name string, isDir bool) {
	if isDir {
		if _, err := os.Stat(filepath.Join(folder, name, "pyvenv.cfg")); err == nil {
			return
		}
		name += "/"
	}
	if !slices.ContainsFunc(strings.Split(path.Dir(name), "/"), scaffold.IsGeneratedFolder) {
		p.names = append(p.names, name)
	}
}

// sum returns the value of ops.IgnoredHeader.
func (p *ignoredPaths) sum() string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(p.names, "\x00"))))
}

// reportIgnored prints the ignored paths of an upload, unless the version in use was deployed with the same list.
func (c *control) reportIgnored(u *upload, base uploadBase) {
	isNew := base.ignoredSum != u.ignored.sum()
	if base.ignoredSum == "" { // An older daemon does not remember the list.
		isNew = base.sum == ops.NoBase || base.knowsDeltas && u.isPlan
	}
	if !isNew || len(u.ignored.names) == 0 || u.ignored.isReported {
		return
	}
	u.ignored.isReported = true
	c.notef("note: Git ignores these paths, so they are not uploaded: %s; if the app needs one, add !/PATH to exclude "+
		"in [app:%s]", listPaths(slices.Clone(u.ignored.names)), u.subject)
}
