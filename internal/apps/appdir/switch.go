package appdir

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
)

// Usage describes how an app runs on the node. The zero value stands for a release, or for an app without a version.
type Usage struct {
	// Folder is the folder of the version in use, and Shared is the shared option of that version.
	Folder string
	Shared []string
	// Running lists the folders from which processes run. A program with restart_on_deploy=false may still run from
	// the folder of an older version.
	Running []string
	// RestartsSingleProcess is true if the app runs one process besides its jobs, which each deploy restarts.
	RestartsSingleProcess bool
	// App is the version in use, or nil. StateParent is the folder that holds its state directories.
	App         *config.App
	StateParent string
	// ListCommands, unless it is nil, returns the observations of the commands that were running when this Usage was
	// made or have started since.
	ListCommands func() []*Observation
	// ListPIDs returns the processes of the app's programs, without those of one-off commands. It may be nil.
	ListPIDs func() []int
}

// A Switch hands the shared data from the version in use to another version.
type Switch struct {
	// Dir has the options of the version that takes over.
	Dir  Dir
	From Usage
	// To is the number of the version that takes over. It is 0 if there is none, or if it has no number yet.
	To int
	// lastLinks has the shared paths that RecallLastUse has found.
	lastLinks []string
}

func (s Switch) next() string { return FolderOf(s.To) }

// sources returns the folders that hand their data over, beginning with that of the version in use.
func (s Switch) sources() []string {
	if s.From.Folder == "" || s.From.Folder == s.next() {
		return nil
	}
	folders := []string{s.From.Folder}
	for _, folder := range s.From.Running {
		if folder != s.next() && !slices.Contains(folders, folder) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// findAdded returns the shared items that the version in use lacks or has replaced by a folder, and the means to move
// their data.
func (s Switch) findAdded(ctx context.Context) (added []string, data *liveData) {
	if len(s.sources()) > 0 {
		saves := s.findUnlistedSaves(ctx)
		// The order puts a database before its companions.
		added = slices.DeleteFunc(slices.Sorted(slices.Values(s.Dir.Shared)), func(item string) bool {
			return slices.Contains(s.From.Shared, item) && !s.canRejoin(ctx, item) || slices.Contains(saves, item)
		})
	}
	return added, newLiveData(ctx, s.Dir, added, s.sources()...)
}

// findReplacedLinks examines the shared files of the version in use.
func (s Switch) findReplacedLinks(ctx context.Context) replacedLinks {
	items := slices.Concat(s.From.Shared, s.findUnlistedSaves(ctx))
	links := replacedLinks{liveData: newLiveData(ctx, s.Dir, items, s.sources()...)}
	if len(links.sources) > 0 {
		links.names = s.Dir.SharedFiles(items)
	}
	return links
}

// findUnlistedSaves returns the shared files of the coming version whose links the version in use has replaced by newer
// files, although it does not list them. A version has such links after a rollback, and after a failed deploy. Databases
// do not count, because a program that has lost its link creates an empty one.
func (s Switch) findUnlistedSaves(ctx context.Context) []string {
	if len(s.sources()) == 0 {
		return nil
	}
	d, folder := s.Dir, s.From.Folder
	sharedLater, _ := d.Records.readSharedLater(NumberOf(folder)) // Without the record, the file is set aside.
	data := newLiveData(ctx, d, sharedLater, folder)
	isSave := func(name string) bool {
		own, shared := path.Join(folder, name), path.Join(sharedFolder, name)
		return slices.Contains(d.Shared, name) && !slices.Contains(s.From.Shared, name) &&
			d.hasOwnFile(own) && d.hasOwnFile(shared) && d.HasContent(shared) && !d.isDatabase(shared) &&
			d.modTime(own).After(d.modTime(shared)) && data.isLive(folder, name)
	}
	return slices.DeleteFunc(slices.Clone(sharedLater), func(name string) bool { return !isSave(name) })
}

// mustStopFor reports whether the app has to stop while the links of its shared files are restored.
func (s Switch) mustStopFor(links replacedLinks) bool {
	return links.hasCopies() || s.From.RestartsSingleProcess && slices.ContainsFunc(links.names, s.Dir.maySaveAtStop)
}

// A Forecast describes what a Switch would do.
type Forecast struct {
	Warnings []string
	// StopsApp is true if data has to move while the app is stopped.
	StopsApp bool
	// Filled lists the shared paths that have content or get live data, and so take no files from the coming version.
	Filled []string
}

// Plan warns about the live data that would move, and fails if that data cannot move. It changes nothing.
func (s Switch) Plan(ctx context.Context) (Forecast, error) {
	links := s.findReplacedLinks(ctx)
	f := Forecast{StopsApp: s.mustStopFor(links)}
	warnings, err := links.warn()
	if err != nil {
		return f, err
	}
	f.Warnings = append(warnings, s.Dir.warnOfNamedVersions(ctx)...)
	added, data := s.findAdded(ctx)
	for _, item := range s.Dir.Shared {
		if slices.Contains(added, item) {
			f.Filled = append(f.Filled, s.listOccupied(data, item)...)
		} else if s.Dir.HasContent(path.Join(sharedFolder, item)) {
			f.Filled = append(f.Filled, item)
		}
	}
	for _, m := range data.plan(added...) {
		f.StopsApp = true
		text := fmt.Sprintf("shared: the app has written %s, so it stops on this node while the data moves to %s",
			m.From, m.To)
		rejoins := slices.ContainsFunc(s.From.Shared, func(item string) bool {
			return slices.Contains(added, item) && m.From == path.Join(s.From.Folder, item)
		})
		if s.Dir.HasContent(m.To) && !rejoins {
			text = fmt.Sprintf("shared: the app has written %s, but will use %s, which exists already; "+
				"it stops on this node while its own copy moves to %s/%s", m.From, m.To, s.Dir.Path, UnsharedFolder)
		} else if err := m.check(s.Dir); err != nil {
			return f, err
		}
		f.Warnings = append(f.Warnings, text+s.Dir.adviseOnScripts(ctx, m))
	}
	return f, nil
}

// Stage readies the shared paths in the new folder of the coming version for prepare and prepare_once.
func (s Switch) Stage(ctx context.Context) error {
	added, data := s.findAdded(ctx)
	links := s.findReplacedLinks(ctx)
	isFirstOfApp := s.Dir.App != nil && s.To == 1 && s.From.Folder == "" && !s.Dir.IsRebuilding
	for _, item := range s.Dir.Shared {
		stage := s.Dir.linkShared
		if slices.Contains(added, item) {
			stage = data.stage
		} else if slices.Contains(links.names, item) {
			stage = links.linkNewest
		} else if isFirstOfApp {
			stage = s.provideFirst
		}
		if err := stage(s.next(), item); err != nil {
			return fmt.Errorf("shared: %s: %w", item, err)
		}
	}
	return nil
}

// Watch protects the shared files that the running versions save while they are being replaced, or later. kept lists
// the folders of the other versions, in which an older release may have left copies.
func (s Switch) Watch(ctx context.Context, kept []string) error {
	links := s.findReplacedLinks(ctx)
	return s.Dir.Records.addSharedLater(slices.Concat(links.sources, kept), links.names)
}

// Collect keeps the shared files that the replaced version has saved after Run. They go to their shared places only if
// no other version has started with the older content.
func (s Switch) Collect(ctx context.Context, hasSuccessor bool) error {
	links := s.findReplacedLinks(ctx)
	if hasSuccessor {
		return links.setCopiesAside()
	}
	return links.restore("", nil)
}

// CollectSaves moves the shared files that a halted app has saved to their shared places. It runs for each snapshot,
// so it reports only what it sets aside.
func (s Switch) CollectSaves(ctx context.Context) error {
	links := s.findReplacedLinks(ctx)
	links.isForSnapshot = true
	return links.restore("", nil)
}
