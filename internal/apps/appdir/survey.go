package appdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

// Survey lists the written files that can matter to a command. The options of s.Dir.App apply. Without that section,
// the findings have no advice about options. After an error, the result has the files that were found.
func (s Switch) Survey(ctx context.Context, c survey.Command) (survey.Survey, error) {
	app := cmp.Or(s.Dir.App, &config.App{})
	w := s.newWalkerFor(ctx, c)
	var tallies []*tally
	bySite := map[*site]*tally{}
	fromRun := newTally(&site{place: survey.InHome}, nil)
	err := w.run(func(f file) error {
		if s.From.ListCommands != nil {
			for _, o := range s.From.ListCommands() {
				f = o.attributeFile(w, f)
			}
		}
		if f.isFromRun {
			fromRun.add(f)
			return nil
		}
		if bySite[f.site] == nil && len(tallies) < maxPerFinding {
			bySite[f.site] = newTally(f.site, s.Dir.Shared)
			tallies = append(tallies, bySite[f.site])
		}
		if t := bySite[f.site]; t != nil {
			t.add(f)
		}
		return nil
	})

	found := survey.Survey{
		App:            s.Dir.Name,
		Disposable:     app.Disposable,
		GuardsDeploys:  s.Dir.App != nil && app.WrittenFiles != config.WarnOfWritten,
		GuardsAllFiles: app.WrittenFiles == config.RefuseWritten,
		IsNeverSticky:  app.Sticky == config.StickyNever,
	}
	for _, f := range fromRun.findings {
		f.Items = nil // No message advises an option for these files.
		found.RunFiles = append(found.RunFiles, f)
	}
	for _, t := range tallies {
		findings, sharable := t.finish()
		for _, f := range findings {
			if f.Place == survey.InData && !c.SwitchesVersion() && safepath.IsOnNetwork(f.Path) {
				continue // The other nodes see the same files.
			}
			switch {
			case f.Place != survey.InVersion:
				f.Remedy = t.site.remedy
			case s.Dir.App == nil:
				f.Items = nil
				f.Remedy = fmt.Sprintf("when that version is removed, the data moves to %s/%s/%s", s.Dir.Path,
					UnsharedFolder, path.Base(t.site.path))
			default:
				f.Remedy = s.Dir.adviseSharing(sharable)
			}
			found.Findings = append(found.Findings, f)
		}
	}
	if err != nil {
		err = fmt.Errorf("cannot look for the files that the app has written: %w", err)
	}
	return found, err
}

// newWalkerFor returns a walker that visits only the files that can matter to a command.
func (s Switch) newWalkerFor(ctx context.Context, c survey.Command) *walker {
	app := cmp.Or(s.Dir.App, &config.App{})
	w := s.newWalker(ctx, func(p survey.Place) bool {
		isIdle := c == survey.Auto && p == survey.InHome && app.WrittenFiles != config.RefuseWritten
		return c.Examines(p) && !isIdle
	})
	carried := s.Dir.SharedFiles(s.Dir.Shared)
	var dropped []string
	if c.SwitchesVersion() {
		carried, _ = s.findAdded(ctx)
		carried = append(carried, s.findReplacedLinks(ctx).names...)
		dropped = s.FindUnlistedLinks()
		w.keepOnlyDropped(dropped)
	}
	w.skips = func(at *site, e entry) bool {
		if at.place == survey.InVersion {
			return findCovering(carried, e.name) != ""
		}
		staysShared := findCovering(s.Dir.Shared, e.name) != ""
		isUnaffectedFile := !e.isFolder() && findCovering(dropped, e.name) == ""
		isKept := staysShared || isUnaffectedFile
		return at.isShared && c.SwitchesVersion() && isKept
	}
	return w
}

// keepOnlyDropped removes the sites that the coming version still gets, and gives the others their remedies. items lists
// the shared paths that the version drops.
func (w *walker) keepOnlyDropped(items []string) {
	d := w.Dir
	w.switchesVersion = true
	all := slices.Clone(w.sites)
	w.sites = slices.DeleteFunc(w.sites, func(at *site) bool {
		switch {
		case at.place == survey.InVersion:
			return false
		case d.App == nil || w.From.App == nil:
			return true
		case at.place == survey.InHome:
			return !slices.Contains(listHomes(*w.From.App), at.path) || slices.Contains(listHomes(*d.App), at.path)
		case at.isShared:
			isCovered := func(item string) bool { return findCovering(items, item) != "" }
			kept := slices.DeleteFunc(slices.Clone(d.Shared), isCovered)
			at.remedy = fmt.Sprintf("set shared=%s in [app:%s] to keep using it",
				survey.FormatOption(slices.Concat(kept, slices.Sorted(slices.Values(items)))), d.Name)
			return len(items) == 0
		}
		at.remedy = "keep state_directory=" + at.stateDirectory
		return d.App.OverlapsState(at.stateDirectory)
	})
	// The app may reach the folders that the coming version does not list only through a link.
	for _, at := range all {
		w.covered[resolve(at.path)] = at.stateDirectory != "" || slices.Contains(w.sites, at)
	}
	for _, item := range d.Shared {
		w.covered[resolve(path.Join(d.Path, sharedFolder, item))] = true
	}
}

// listHomes returns the home folders that the daemon provides for the users of a version.
func listHomes(app config.App) (homes []string) {
	for _, uid := range append([]int{app.UID}, app.Users...) {
		homes = append(homes, userpath.Of(process.App{Folder: app.Folder, UID: app.UID}, uid).Home())
	}
	return homes
}

// HasSQLiteData reports whether the app has written a SQLite database in its data. It ends the survey at the first one,
// and returns false if ctx ends before.
func (s Switch) HasSQLiteData(ctx context.Context) bool {
	w := s.newWalker(ctx, func(p survey.Place) bool { return p == survey.InData })
	w.skips = func(*site, entry) bool { return false }
	err := w.run(func(f file) error {
		if f.kind == survey.WrittenSQLite {
			return fs.SkipAll
		}
		return nil
	})
	return errors.Is(err, fs.SkipAll)
}

// HasWrittenData reports whether the app has written a file in its data, or below one of the given items in the folder of a
// version. It ends the survey at the first such file.
func (s Switch) HasWrittenData(ctx context.Context, items []string) bool {
	w := s.newWalker(ctx, func(p survey.Place) bool { return p != survey.InHome && p != survey.InPath })
	w.skips = func(at *site, e entry) bool {
		isParent := slices.ContainsFunc(items, func(item string) bool { return strings.HasPrefix(item, e.name+"/") })
		return at.place == survey.InVersion && !isParent && findCovering(items, e.name) == ""
	}
	err := w.run(func(f file) error {
		if f.kind.IsWritten() {
			return fs.SkipAll
		}
		return nil
	})
	return errors.Is(err, fs.SkipAll)
}
