package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// dataFolders lists the paths in which apps usually write their data.
	dataFolders = []string{"data", "instance", "storage", "uploads", "public/uploads"}
	// foldersWithoutData lists more names of folders for dependencies, builds, caches and logs.
	foldersWithoutData = strings.Fields(`
		deps third_party plugins themes extensions modules addons packages bower_components
		bin obj gen generated compiled bundles packs staticfiles css js coverage
		cache caches templates_c tmp temp run pids log logs`)
)

// shareFolders shares the topmost folders below parent that are meant for data, and have no code.
func (d *draft) shareFolders(parent string) {
	p := d.project
	names := []string{"data", "instance", "storage", "uploads", "upload"} // A fresh checkout may lack these.
	entries, _ := fs.ReadDir(p.files, parent)                             // A deploy cannot upload an unreadable folder either.
	for _, entry := range entries {
		names = slices.DeleteFunc(names, func(name string) bool { return name == entry.Name() })
		if entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	for _, name := range names {
		switch folder := path.Join(parent, name); {
		case strings.HasPrefix(name, "."), IsGeneratedFolder(name), testPath().MatchString(name + "/"),
			slices.Contains(foldersWithoutData, strings.ToLower(name)), slices.Contains(p.survey.virtualEnvs, folder),
			slices.Contains(d.restored, makePattern(folder+"/")):
		case isMeantForData(p, folder) && !hasCode(p, folder):
			d.share(folder + "/")
		case p.isFolder(folder) && p.git.FindIgnored(folder, true) == "":
			d.shareFolders(folder)
		}
	}
}

// isMeantForData reports whether a folder has a usual name for data, or Git keeps it but ignores its contents.
func isMeantForData(p *project, folder string) bool {
	switch name := path.Base(folder); {
	case folder == "instance" && p.mentions("DJANGO", "manage.py"): // Python's usual .gitignore lists Flask's folder.
		return p.isFolder(folder)
	case slices.Contains(dataFolders, folder):
		return p.isFolder(folder) || ignoresContents(p, folder)
	case name == "uploads" || name == "upload": // A rule for all folders of this name does not say where they are.
		return p.isFolder(folder) || ignoresContents(p, folder) && !ignoresContents(p, path.Join(path.Dir(folder), "any", name))
	case slices.Contains(buildFolders, name), name == "static", name == "assets":
		return false
	}
	return p.isFolder(folder) && p.git.FindIgnored(folder, true) == "" && ignoresContents(p, folder)
}

// ignoresContents reports whether Git ignores a new file or a new folder of any name in a folder.
func ignoresContents(p *project, folder string) bool {
	// A rule for the whole project, such as "*" with exceptions, says nothing about one folder.
	ignores := func(isDir bool) bool {
		return p.git.FindIgnored(folder+"/any", isDir) != "" && p.git.FindIgnored("any", isDir) == ""
	}
	return ignores(false) || ignores(true)
}

// hasCode reports whether a folder has files that later deploys must update. Every uploaded file counts, except
// placeholders and initial data. Initial data lies in a folder that has a usual name for data and whose contents Git
// ignores.
func hasCode(p *project, folder string) bool {
	return slices.ContainsFunc(p.findBelow(folder, "*"), func(name string) bool {
		isLocalDatabase := slices.ContainsFunc(p.survey.databases, func(database string) bool {
			return strings.HasPrefix(name+"-", database+"-") && !slices.Contains(p.git.Tracked, name)
		})
		top, _, _ := strings.Cut(name, "/")
		isFirstContent := slices.Contains(dataFolders, top) && !slices.Contains(sourceExtensions, path.Ext(name)) &&
			(ignoresContents(p, folder) || ignoresContents(p, path.Dir(name)))
		return !isLocalDatabase && !isFirstContent && !isPlaceholder(p, name)
	})
}

// isPlaceholder reports whether a file only keeps its folder in Git, explains it, or closes it to visitors.
func isPlaceholder(p *project, name string) bool {
	const maxGuardBytes = 200 // A longer page does more than hide the folder's listing.
	top, _, _ := strings.Cut(name, "/")
	matches := func(expression string) bool { return regexp.MustCompile(expression).MatchString(path.Base(name)) }
	return matches(`(?i)^(\.|_?dummy$|empty$|readme|web\.config$)`) ||
		matches(`^index\.(php|html?)$`) && len(p.read(name)) <= maxGuardBytes ||
		matches(`^index\.html?$|\.(dist|example|sample)\b`) && slices.Contains(dataFolders, top)
}
