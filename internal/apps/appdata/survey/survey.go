package survey

import "slices"

// SQLiteHeader begins each SQLite database.
const SQLiteHeader = "SQLite format 3\x00"

// A Place is a kind of folder in which an app can have files.
type Place string

// These are the values of Place.
const (
	// InVersion is the folder of a version from which the app runs.
	InVersion Place = "version"
	// InData is the shared folder, or a state directory.
	InData Place = "data"
	// InHome is a home folder that the daemon has made.
	InHome Place = "home"
	// InPath is any other folder in the app's path that the daemon does not manage.
	InPath Place = "path"
	// BehindLink is the target of a link in the app's version, data or path.
	BehindLink Place = "link"
)

// A Kind says where a file comes from, and what its loss would mean.
type Kind string

// These are the values of Kind.
const (
	// A Prepared file comes from the upload, from a template or from prepare, so every node produces it again.
	Prepared Kind = "prepared"
	// A Disposable file matches a built-in pattern, or the option disposable.
	Disposable Kind = "disposable"
	// A ChangedUpload is a file of the upload that the app has changed, and that is no database.
	ChangedUpload Kind = "changed"
	WrittenFile   Kind = "file"
	// WrittenSQLite stands for a database together with its journal files.
	WrittenSQLite   Kind = "sqlite"
	WrittenPostgres Kind = "postgres"
)

// IsWritten reports whether the app has written the file, and may still need it.
func (k Kind) IsWritten() bool { return k != Prepared && k != Disposable }

// A Finding is one written SQLite database, or the written files of one kind below one top folder.
type Finding struct {
	Place Place `json:"place"`
	Kind  Kind  `json:"kind"`
	// Path is the absolute path of one of the files, and Count is their number.
	Path  string `json:"path"`
	Count int    `json:"count"`
	// Items lists files and folders that cover all these files, relative to the top of their place. The name of a folder
	// ends with a slash.
	Items []string `json:"items,omitempty"`
	// Remedy is a clause that says how later versions can keep the files. It may be empty.
	Remedy string `json:"remedy,omitempty"`
	// Names has the exact names of the files, relative to the top of their place. If they are many, it has one name
	// instead, which is their common folder followed by AllFiles. Only the node that has searched knows the names.
	Names []string `json:"-"`
}

// AllFiles ends a name that stands for all files below a folder. HomePrefix begins a name in HOME.
const AllFiles, HomePrefix = "*", "~/"

// A Survey sums up the written files of an app on one node.
type Survey struct {
	App string `json:"app"`
	// Disposable is the option of that name with which the files were classified.
	Disposable []string `json:"disposable,omitempty"`
	// GuardsDeploys is true unless the app has written_files=warn. GuardsAllFiles is true for written_files=refuse,
	// and IsNeverSticky for sticky=false.
	GuardsDeploys  bool      `json:"guards_deploys,omitempty"`
	GuardsAllFiles bool      `json:"guards_all_files,omitempty"`
	IsNeverSticky  bool      `json:"never_sticky,omitempty"`
	Findings       []Finding `json:"findings,omitempty"`
	// RunFiles has the files in HOME that have appeared or changed during a one-off command. Either that command or the app
	// may have written them, so they cause warnings but no refusal. Findings does not include them.
	RunFiles []Finding `json:"run_files,omitempty"`

	// Node is the name of the node. HasOtherNodes is true if the app also runs on nodes that have their own data. The
	// node that decides sets both.
	Node          string `json:"-"`
	HasOtherNodes bool   `json:"-"`
	// IsForced turns all refusals into warnings.
	IsForced bool `json:"-"`
}

// Paths returns the Path of each finding of a kind.
func Paths(findings []Finding, kind Kind) (paths []string) {
	for _, f := range findings {
		if f.Kind == kind {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// ListNames returns the sorted Names of some findings, as the option disposable spells them: each begins with
// HomePrefix or with a slash.
func ListNames(findings []Finding) (names []string) {
	for _, f := range findings {
		prefix := "/"
		if f.Place == InHome {
			prefix = HomePrefix
		}
		for _, name := range f.Names {
			names = append(names, prefix+name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
