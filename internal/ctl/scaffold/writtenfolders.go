package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file finds the folders in which an app writes, by the project's rules for Git.

var (
	// foldersWithoutData lists the names of folders for builds, caches, logs, documents, tools and added code.
	foldersWithoutData = strings.Fields(`
		bin build builds dist out output target obj gen generated compiled bundles packs staticfiles site _site css js
		cache caches tmp temp run runtime pids log logs coverage reports doc docs scripts tools deps third_party
		plugins themes extensions modules addons packages components bower_components templates templates_c tpl skins
		migrations certs secrets`)
	// codeFolders lists the names of folders that each deploy must replace, but that may have a folder for uploads.
	codeFolders     = strings.Fields("app src lib assets static public public_html htdocs web webroot www")
	settingsFolders = []string{"cfg", "conf", "config", "configs", "etc", "settings"}
)

// isPlainPHP reports whether the project is in PHP, and has no framework whose conventions say where it writes.
func (d *draft) isPlainPHP() bool {
	return (d.needsPHPServer || d.project.has("*.php")) && !d.project.has("artisan", "symfony.lock")
}

// shareWrittenFolders shares the topmost folders below parent that Git keeps, but whose new contents it ignores.
func (d *draft) shareWrittenFolders(parent string) {
	p := d.project
	for _, folder := range listKeptFolders(p, parent) {
		name := strings.ToLower(path.Base(folder))
		isSettings := slices.Contains(settingsFolders, name)
		// The installers of PHP apps write settings and accounts. Other apps only read their settings.
		if d.isShared(folder+"/") || isSettings && !d.isPlainPHP() || slices.Contains(d.restored, makePattern(folder+"/")) {
			continue
		}
		isWritten := ignoresContents(p, folder) || slices.Contains(dataFolders, name) && hasIgnoringFolder(p, folder)
		if !isWritten || slices.Contains(codeFolders, name) {
			d.shareWrittenFolders(folder)
			continue
		}
		seeds := listSeeds(p, folder)
		isCode := func(file string) bool { return slices.Contains(sourceExtensions, path.Ext(file)) }
		if !isSettings && slices.ContainsFunc(seeds, isCode) {
			d.shareWrittenFolders(folder)
			continue
		}
		d.share(folder + "/")
		d.assume("Git ignores new files in %s/, so the app probably writes there.", folder)
		if len(seeds) > 0 {
			d.assume("Only the first deploy fills %s/. If you change its files later, such as %s, "+
				"copy them to the app's shared folder on the host.", folder, seeds[0])
		}
	}
}

// shareIgnoredUploads shares the folders for uploads that .gitignore names with their parents, such as static/uploads/. A
// fresh checkout lacks them.
func (d *draft) shareIgnoredUploads() {
	p := d.project
	for _, match := range regexp.MustCompile(`(?m)^/?((?:\w[\w-]*/)+uploads?)/? *$`).FindAllStringSubmatch(p.read(".gitignore"), -1) {
		folder := match[1]
		parent := path.Dir(folder)
		if slices.Contains(listKeptFolders(p, path.Dir(parent)), parent) {
			d.share(folder + "/")
		}
	}
}

// listKeptFolders returns the folders in parent that Git does not ignore, and that may hold data.
func listKeptFolders(p *project, parent string) (folders []string) {
	entries, _ := fs.ReadDir(p.files, parent) // A deploy cannot upload an unreadable folder either.
	for _, entry := range entries {
		folder, name := path.Join(parent, entry.Name()), strings.ToLower(entry.Name())
		if !entry.IsDir() || strings.HasPrefix(name, ".") || unsharableName().MatchString(folder) ||
			slices.Contains(foldersWithoutData, name) || slices.Contains(DependencyFolders, name) ||
			testPath().MatchString(name+"/") || p.isFile(folder+"/pyvenv.cfg") {
			continue
		}
		if p.git.FindIgnored(folder, true) == "" {
			folders = append(folders, folder)
		}
	}
	return folders
}

// ignoresContents reports whether Git ignores a new file or a new folder of any name in a folder.
func ignoresContents(p *project, folder string) bool {
	// A rule for the whole project, such as "*" with exceptions, says nothing about one folder.
	ignores := func(isDir bool) bool {
		return p.git.FindIgnored(folder+"/any", isDir) != "" && p.git.FindIgnored("any", isDir) == ""
	}
	return ignores(false) || ignores(true)
}

func hasIgnoringFolder(p *project, parent string) bool {
	return slices.ContainsFunc(listKeptFolders(p, parent), func(folder string) bool {
		return ignoresContents(p, folder) || hasIgnoringFolder(p, folder)
	})
}

// listSeeds returns the files below a folder that Git keeps, except placeholders and samples.
func listSeeds(p *project, folder string) (names []string) {
	const maxGuardBytes = 200 // A longer index.php does more than hide the folder's listing.
	placeholder := regexp.MustCompile(`(?i)^(\.|_?dummy$|empty$|readme|index\.html?$|web\.config$)|\.(dist|example|sample)\b`)
	// The callback skips unreadable folders, which a deploy cannot upload either.
	_ = fs.WalkDir(p.files, folder, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case p.git.FindIgnored(name, entry.IsDir()) != "":
			if entry.IsDir() {
				return fs.SkipDir
			}
		case entry.IsDir() || placeholder.MatchString(entry.Name()):
		case entry.Name() == "index.php" && len(p.read(name)) <= maxGuardBytes:
		default:
			names = append(names, name)
		}
		return nil
	})
	return names
}
