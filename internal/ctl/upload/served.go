package upload

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

// A siteUpload predicts which of the uploaded files visitors can fetch from the static programs of an app.
type siteUpload struct {
	config.SiteFiles
	// folder is the absolute path of the app's folder, without links.
	folder string
	// files has the uploaded files and links, as relative paths with slashes.
	files []string
}

// refuseServedIgnored returns an error if a static program would serve files that Git ignores. A served folder that is
// ignored as a whole is a build result, which the user has chosen on purpose.
func (u *Upload) refuseServedIgnored(files []string, tree *gitignore.Tree, header config.AppHeader) error {
	if len(header.Site.Folders) == 0 {
		return nil
	}
	folder, err := filepath.EvalSymlinks(u.folder)
	if err != nil {
		return err
	}
	site := siteUpload{SiteFiles: header.Site, folder: folder, files: files}
	var exposed []string
	for _, top := range site.Folders {
		top = site.resolve(top)
		served := site.listServed(top)
		var ignored []string
		for _, name := range served {
			if ignoredAs := tree.FindIgnored(name, false); ignoredAs != "" {
				ignored = append(ignored, ignoredAs)
			}
		}
		// A pattern such as dist/* ignores the contents of a folder, but not the folder.
		isBuilt := top != "." && (len(ignored) == len(served) || tree.FindIgnored(top, true) != "")
		if !isBuilt {
			exposed = append(exposed, ignored...)
		}
	}
	if tree.Err != nil {
		return fmt.Errorf("static may serve files that Git ignores: %w: correct that file, or set gitignore in [app:%s]",
			tree.Err, header.Name)
	}
	if len(exposed) == 0 {
		return nil
	}
	slices.Sort(exposed)
	return fmt.Errorf("static would serve these files, which Git ignores: %s\n"+
		"in [app:%s], add gitignore=true to leave them out, or gitignore=false if visitors may fetch them",
		listPaths(slices.Compact(exposed)), header.Name)
}

// listServed returns the files that visitors can fetch below a folder, also through links.
func (s siteUpload) listServed(top string) (served []string) {
	roots := []string{top}
	for i := 0; i < len(roots); i++ {
		for _, name := range s.files {
			if !isWithin(name, roots[i]) || s.isPrivate(name, top) {
				continue
			}
			info, err := os.Lstat(filepath.Join(s.folder, name))
			switch {
			case err != nil: // Packing reports a file that has vanished.
			case info.Mode()&os.ModeSymlink != 0:
				if target := s.resolve(name); !slices.Contains(roots, target) {
					roots = append(roots, target)
				}
			case !staticargs.IsScript(name) && !staticargs.IsOverlay(name, info.Size(), s.reader(name)):
				served = append(served, name)
			}
		}
	}
	return served
}

// isPrivate reports whether the server of the folder top refuses a file for its path. That folder may itself have a dot.
func (s siteUpload) isPrivate(name, top string) bool {
	return staticargs.IsPrivate(strings.TrimPrefix(name, top+"/")) || slices.Contains(s.Private, name)
}

func (s siteUpload) reader(name string) func() ([]byte, error) {
	return func() ([]byte, error) { return os.ReadFile(filepath.Join(s.folder, name)) }
}

// resolve follows the links in a relative path. It returns a path that does not exist unchanged.
func (s siteUpload) resolve(name string) string {
	target, err := filepath.EvalSymlinks(filepath.Join(s.folder, name))
	if err == nil {
		target, err = filepath.Rel(s.folder, target)
	}
	if err != nil {
		return name
	}
	return filepath.ToSlash(target)
}

func isWithin(name, folder string) bool {
	return folder == "." || name == folder || strings.HasPrefix(name, folder+"/")
}
