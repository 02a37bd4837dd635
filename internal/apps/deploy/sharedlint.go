package deploy

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
)

// This file warns about shared paths that probably do not name the data of an app or a release.

// findAbsentShared returns the shared paths without a final slash that are neither in shared/ nor in the version in
// use. A name such as db.sqlite3 is evidently a file, and counts only after a version has had the chance to create it.
func (s *versionStore) findAbsentShared(section config.Release) (absent []string) {
	dir, err := s.openDir(section)
	hasPath := err == nil
	if hasPath {
		defer dir.Close()
	}
	for _, name := range section.Shared {
		shared := path.Join(config.AppSharedFolder, name)
		if strings.HasSuffix(name, "/") || hasPath && dir.Exists(shared) {
			continue
		}
		isAbsent := path.Ext(name) == ""
		if hasPath && dir.CurrentFolder() != "" {
			if own := path.Join(dir.CurrentFolder(), name); dir.Exists(own) {
				target, _ := os.Readlink(path.Join(dir.Path, own)) // A file or a folder has no target.
				isAbsent = target == path.Join(dir.Path, shared)
			}
		}
		if isAbsent {
			absent = append(absent, name)
		}
	}
	return absent
}

// findAbsentShared returns the shared paths that are absent on all nodes which get the code.
func (t *draftOrder) findAbsentShared() (absent []string) {
	nodes := t.CodeNodes
	if nodes == nil { // All nodes of a release get its code.
		nodes = t.Nodes
	}
	for _, name := range t.preflights[nodes[0]].AbsentShared {
		mayHave := func(node string) bool { return !slices.Contains(t.preflights[node].AbsentShared, name) }
		if !slices.ContainsFunc(nodes, mayHave) {
			absent = append(absent, name)
		}
	}
	return absent
}

// describeAbsentShared returns a warning for each of the absent paths that the upload lacks too.
func describeAbsentShared(absent []string, isUploaded func(name string) bool) (warnings []string) {
	for _, name := range absent {
		if !isUploaded(name) {
			warnings = append(warnings, fmt.Sprintf("shared: %s does not exist yet, which is fine for a file that is "+
				"created later: otherwise correct the path, or write %[1]s/ for a folder", name))
		}
	}
	return limitLines(warnings)
}

// warnAboutAbsentShared adds the warnings of describeAbsentShared for a release. It reads the upload only if necessary.
func (t *draftOrder) warnAboutAbsentShared(ctx context.Context, u *upload, maxBytes int64) {
	absent := t.findAbsentShared()
	if absent == nil {
		return
	}
	if contents, err := archive.Open(ctx, u.file, maxBytes); err == nil { // The roll-out reports a damaged archive.
		t.Warnings = append(t.Warnings, describeAbsentShared(absent, contents.Has)...)
	}
}

// findFilledShared returns the shared paths of an upload that already have content on a node, without final slashes.
func (t *draftOrder) findFilledShared(upload *archive.Contents) (filled []string) {
	for _, node := range t.CodeNodes {
		for _, item := range t.preflights[node].FilledShared {
			if name := path.Clean(item); upload.Has(name) && !slices.Contains(filled, name) {
				filled = append(filled, name)
			}
		}
	}
	return filled
}

// warnOfHiddenChanges names the new and changed files of an upload that lie in the filled shared paths.
func (t *draftOrder) warnOfHiddenChanges(ctx context.Context, upload, older *archive.Contents, filled []string) error {
	const maxNames = 30
	isHidden := func(name string) bool {
		return slices.ContainsFunc(filled, func(shared string) bool { return strings.HasPrefix(name+"/", shared+"/") })
	}
	names, total, err := upload.ListChangedFiles(ctx, older, isHidden, maxNames)
	if err != nil || total == 0 {
		return err
	}
	list := strings.ReplaceAll(progress.EscapeControls(strings.Join(names, ", ")), "\n", `\n`)
	if total > len(names) {
		list += fmt.Sprintf(" and %d more", total-len(names))
	}
	t.Warnings = append(t.Warnings, "shared: these new or changed files are not installed, because a shared path "+
		"keeps its content: "+list+"; if they are code, share only the paths that the app writes; "+
		"otherwise copy them to the app's shared folder, or name them in exclude")
	return nil
}

// describeDoubtfulShared returns the configuration's warnings about the option shared of a release.
func (r *releases) describeDoubtfulShared(name string) (warnings []string) {
	for _, p := range r.local.Supervisor.Loaded().Warnings {
		if p.Section == "release:"+name && p.Key == "shared" {
			warnings = append(warnings, p.String())
		}
	}
	return warnings
}
