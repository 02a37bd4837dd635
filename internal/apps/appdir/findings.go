package appdir

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// maxPerFinding limits the names that a finding collects, before they are widened to folders.
const maxPerFinding = 1000

// A tally sums up the written files of one site in bounded memory.
type tally struct {
	site     *site
	findings []survey.Finding
	// unsharable has the folders that also hold code or a shared item. Sharing such a folder would hide files of later
	// versions.
	unsharable folderSet
	// withCode holds the folders in which the prepared version has a file other than a picture, a recording or a
	// document.
	withCode folderSet
	// crowded has the folders with more written files than a message can name.
	crowded map[string]bool
}

func newTally(at *site, shared []string) *tally {
	t := &tally{site: at, unsharable: folderSet{}, withCode: folderSet{".": true}, crowded: map[string]bool{}}
	if at.place == survey.InHome {
		shared = []string{".config/*", ".local/share/*", ".local/state/*"} // Many tools have a folder in these.
	}
	for _, item := range append(slices.Clip(shared), at.name) {
		t.unsharable.addParents(path.Clean(item))
	}
	return t
}

func topFolder(name string) string { return name[:strings.IndexByte(name, '/')+1] }

// add counts a file. Each of the first databases gets a finding of its own.
func (t *tally) add(f file) {
	if f.kind == survey.Prepared && !strings.HasPrefix(f.base, ".") { // .gitkeep only holds a place.
		t.unsharable.addParents(findSeededFolder(f.name))
		if !isLikeUpload(f.name) && f.stat.Size > 0 {
			t.withCode.addParents(f.name)
		}
	}
	if !f.kind.IsWritten() {
		return
	}
	isFull := len(t.findings) >= maxNamed
	i := slices.IndexFunc(t.findings, func(other survey.Finding) bool {
		isNear := f.kind != survey.WrittenSQLite && topFolder(other.Items[0]) == topFolder(f.name)
		return other.Kind == f.kind && (isNear || isFull)
	})
	if i < 0 {
		i = len(t.findings)
		t.findings = append(t.findings, survey.Finding{Place: t.site.place, Kind: f.kind, Path: f.location})
	}
	found := &t.findings[i]
	found.Count++
	found.Names = addName(found.Names, f.name, found.Count)
	switch n, folder := len(found.Items), path.Dir(f.name); {
	case n >= maxPerFinding:
		t.crowded[path.Clean(topFolder(found.Items[0]))] = true
	case n >= maxNamed && path.Dir(found.Items[n-maxNamed]) == folder:
		t.crowded[folder] = true
	default:
		found.Items = append(found.Items, f.name)
	}
}

// maxExactNames limits survey.Finding.Names.
const maxExactNames = 10

// addName returns the Names of a finding with one more file. count includes that file.
func addName(names []string, name string, count int) []string {
	names = append(names, name)
	if count <= maxExactNames {
		return names
	}
	folder := path.Dir(names[0])
	for _, other := range names[1:] {
		for folder != path.Dir(folder) && !strings.HasPrefix(other, folder+"/") {
			folder = path.Dir(folder)
		}
	}
	return append(names[:0], path.Join(folder, survey.AllFiles))
}

// widen returns the path to report for a file that the app has written. For a file that looks like an upload, widen
// returns the folder, because more uploads will follow. This applies even if the folder was deployed with sample
// pictures.
func (t *tally) widen(name string) string {
	item, folder := t.unsharable.widestOutside(name), path.Dir(name)
	if item == name && t.site.place == survey.InVersion && isLikeUpload(name) && !t.withCode[folder] {
		return folder + "/"
	}
	return item
}

// finish returns the findings with the widest items that cover no code. It also returns the items that the
// option shared needs for these findings.
func (t *tally) finish() (findings []survey.Finding, sharable []string) {
	for _, f := range t.findings {
		if f.Kind != survey.WrittenSQLite || f.Count > 1 {
			for i, name := range f.Items {
				f.Items[i] = t.widen(name)
			}
		}
		f.Items = slices.Compact(f.Items)
		sharable = append(sharable, f.Items...)
		// Unlike a shared folder, a disposable one may hold code.
		for i, item := range f.Items {
			for parent := path.Dir(path.Clean(item)); parent != "."; parent = path.Dir(parent) {
				if t.crowded[parent] {
					f.Items[i] = parent + "/"
				}
			}
		}
		f.Items = slices.Compact(f.Items)
		f.Items = f.Items[:min(len(f.Items), 2*maxNamed)]
		findings = append(findings, f)
	}
	return findings, sharable
}

// adviseSharing returns a clause that says how later versions can get the items of a version's folder.
func (d Dir) adviseSharing(items []string) string {
	shared := slices.Clone(d.Shared)
	for _, item := range slices.Sorted(slices.Values(items)) { // The order puts a folder before its files.
		if link := findCovering(d.Shared, path.Clean(item)); link != "" {
			return fmt.Sprintf("a folder has replaced the link %s, so stop the app and move the data to %s/%s/%[1]s",
				link, d.Path, sharedFolder)
		}
		if strings.Contains(item, ",") || len(items) >= maxNamed { // The option cannot name these files.
			return "add their folder to shared, if it has no code that changes; " +
				"otherwise make the app write to a shared folder"
		}
		if findCovering(shared, path.Clean(item)) == "" {
			isCovered := func(other string) bool { return findCovering([]string{item}, other) != "" }
			shared = append(slices.DeleteFunc(shared, isCovered), item)
		}
	}
	return fmt.Sprintf("set shared=%s in [app:%s] to keep such data", survey.FormatOption(shared), d.Name)
}

var (
	uploadFolderNames = []string{"upload", "uploads", "media", "attachments"}
	dataFolderNames   = append([]string{"data", "storage"}, uploadFolderNames...)
	// versionedExtensions lists the extensions of code, and of the settings and tables that come with code.
	versionedExtensions = strings.Fields(`.php .inc .py .rb .erb .js .mjs .cjs .jsx .ts .tsx .go .pl .lua .sh .jar .class
		.so .dll .wasm .css .twig .tpl .sql .json .yml .yaml .toml .xml .ini .conf .csv .db .sqlite .sqlite3 .mmdb`)
	uploadExtensions = strings.Fields(`.png .jpg .jpeg .gif .webp .avif .svg .ico .mp3 .mp4 .m4a .ogg .wav .webm .pdf .zip
		.doc .docx .xls .xlsx .ppt .pptx .odt .ods .odp .epub`)
)

// isLikeUpload reports whether a file is a picture, a recording or a document.
func isLikeUpload(name string) bool {
	return slices.Contains(uploadExtensions, strings.ToLower(path.Ext(name)))
}

// findSeededFolder returns the topmost folder for data of which a prepared file is only the first content, such as a
// sample page. It returns the file itself if later versions must be able to replace it, as they must with code.
func findSeededFolder(file string) string {
	if slices.Contains(versionedExtensions, strings.ToLower(path.Ext(file))) {
		return file
	}
	parts := strings.Split(file, "/")
	for i, part := range parts[:len(parts)-1] {
		if slices.Contains(dataFolderNames, part) {
			return path.Join(parts[:i+1]...)
		}
	}
	return file
}

// A folderSet has all parents of each of its folders.
type folderSet map[string]bool

func (s folderSet) addParents(name string) {
	for parent := path.Dir(name); !s[parent]; parent = path.Dir(parent) {
		s[parent] = true
	}
}

// widestOutside returns the highest parent of a file that is not in the set, with a final slash, or else the file.
func (s folderSet) widestOutside(file string) string {
	widest := file
	for parent := path.Dir(file); parent != "." && !s[parent]; parent = path.Dir(parent) {
		widest = parent + "/"
	}
	return widest
}
