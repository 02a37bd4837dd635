package appdir

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// An Activation is the part of a Switch that moves the data, just before the node runs the other version.
type Activation struct {
	Switch
	// ReusesVersion is true if the version that takes over has been deployed before.
	ReusesVersion bool
	// UndoesFailure is true if the version in use has failed, and its predecessor returns.
	UndoesFailure bool
	// HasSpare is true if an extra replica of the new version starts before the old one stops.
	HasSpare bool
	// WhileStopped stops the app unless it has done so before, and calls change.
	WhileStopped func(change func() error) error
	// Additions initially holds the additions of the previous activation. Run replaces them with its own.
	Additions
}

// Additions lists the paths that an activation has added to the shared folder. They are taken out again if the activated
// version fails.
type Additions struct {
	// Seeds lists the shared paths that were filled from the version's archive.
	Seeds []string
	// scripts lists the moves of live data that contains scripts. A script may fail when it is run through a symbolic
	// link.
	scripts []dataMove
	// provided lists the entries that the version in the folder provider has added to folders with other content.
	provided []string
	provider string
}

// Run gives the app's data to the version that takes over.
func (a *Activation) Run(ctx context.Context) error {
	links := a.findReplacedLinks(ctx)
	scripts := a.scripts
	a.scripts = nil
	change := func() error {
		if err := a.withdrawProvided(ctx); err != nil {
			return err
		}
		if err := a.leaveUnshared(); err != nil {
			return err
		}
		if err := links.restore(a.next(), a.Dir.Shared); err != nil {
			return err
		}
		if err := a.shareWithEarlier(ctx); err != nil {
			return err
		}
		if err := a.shareAdded(ctx); err != nil {
			return err
		}
		if err := a.repairEarlier(ctx); err != nil {
			return err
		}
		return a.returnScripts(ctx, scripts)
	}
	if a.mustStopFor(links) {
		return a.WhileStopped(change)
	}
	return change()
}

// leaveUnshared keeps an earlier version from running on data that was set aside, which a user may delete. After a
// failed deploy, the version gets its own data back. Otherwise it continues with the data of the version in use.
func (a *Activation) leaveUnshared() error {
	dir := a.Dir
	names, _ := dir.Records.readSharedLater(a.To) // Only these paths are ever set aside before a version is removed.
	for i := 0; i < len(names); i++ {
		own, shared := path.Join(a.next(), names[i]), path.Join(sharedFolder, names[i])
		target, _ := dir.root.Readlink(own)
		var err error
		switch aside := strings.TrimPrefix(target, dir.Path+"/"); {
		case dir.hasOwn(own) && dir.hasOwn(shared):
			for _, e := range dir.entriesOf(own) {
				names = append(names, path.Join(names[i], e.Name()))
			}
		case !strings.HasPrefix(path.Clean(aside), UnsharedFolder+"/"):
		case a.UndoesFailure && dir.hasOwn(aside):
			err = dir.takeBack(aside, own)
		default:
			err = dir.replaceByLink(own, path.Join(dir.Path, shared))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// returnScripts undoes some moves of a failed deploy, which may have broken the earlier version too.
func (a *Activation) returnScripts(ctx context.Context, moves []dataMove) error {
	for _, m := range moves {
		// If the failed deploy never got to its activation, the moves are those of an earlier deploy, and must stay.
		isOfFailedDeploy := a.UndoesFailure && strings.HasPrefix(m.From, a.next()+"/")
		if !isOfFailedDeploy || !a.Dir.linksTo(m.From, m.To) || !a.Dir.hasOwn(m.To) {
			continue
		}
		if err := a.WhileStopped(func() error { return a.Dir.takeBack(m.To, m.From) }); err != nil {
			return err
		}
		a.Dir.report(fmt.Sprintf("moved %s back to %s/%s%s", m.To, a.Dir.Path, m.From, a.Dir.adviseOnScripts(ctx, m)))
	}
	return nil
}

// noteScripts remembers the coming moves of an item that returnScripts may have to undo.
func (a *Activation) noteScripts(ctx context.Context, data *liveData, item string) {
	for _, name := range data.findLive(a.From.Folder, path.Clean(item)) {
		m := dataMove{From: path.Join(a.From.Folder, name), To: path.Join(sharedFolder, name)}
		isNew := findCovering(a.From.Shared, name) == "" && !a.Dir.HasContent(m.To)
		if isNew && slices.ContainsFunc(a.Dir.listSettings(ctx, a.From.Folder, name), isScript) {
			a.scripts = append(a.scripts, m)
		}
	}
}

// takeBack moves data from the path aside back to the path own, where an earlier move has left a link.
func (d Dir) takeBack(aside, own string) error {
	if err := d.changed(d.root.Remove(own)); err != nil {
		return err
	}
	if err := (dataMove{From: aside, To: own}).run(d); err != nil {
		return errors.Join(err, d.linkIfMissing(own, aside))
	}
	return d.changed(d.root.Remove(aside)) // The move has left a link.
}

// shareAdded handles the paths that only the coming version shares.
func (a *Activation) shareAdded(ctx context.Context) error {
	added, data := a.findAdded(ctx)
	if len(added) == 0 || a.UndoesFailure {
		return nil
	}
	if err := a.Dir.Records.addSharedLater(data.sources, added); err != nil {
		return err
	}
	// A single process without a spare must stop before the new version starts anyway, and might write its data only
	// when it stops.
	stopsFirst := a.From.RestartsSingleProcess && !a.HasSpare
	if !stopsFirst && len(data.plan(added...)) == 0 {
		return a.linkAdded(data, added)
	}
	return a.WhileStopped(func() error {
		for _, item := range added {
			if slices.Contains(a.From.Shared, item) && a.Dir.HasContent(path.Join(sharedFolder, item)) {
				if err := a.Dir.rejoin(a.From.Folder, item); err != nil {
					return err
				}
			}
			a.noteScripts(ctx, data, item)
			if err := data.moveToShared(item); err != nil {
				return err
			}
		}
		return a.linkAdded(data, added)
	})
}

// linkAdded links the added items in the folder of the coming version, and in the running versions that lack them.
func (a *Activation) linkAdded(data *liveData, added []string) error {
	for _, item := range added {
		// The app may have written its first file since the version was staged.
		if a.Dir.HasContent(path.Join(sharedFolder, item)) && !data.isLive(a.next(), path.Clean(item)) {
			if err := data.holdSeeds(a.next(), item); err != nil {
				return err
			}
		}
		hasSeeded, err := data.link(a.next(), item)
		if err != nil {
			return err
		}
		if hasSeeded {
			a.Seeds = append(a.Seeds, path.Clean(item))
			continue // The seed is part of the version on trial, which must not affect the others.
		}
		for _, folder := range data.sources {
			if err := a.Dir.linkIfMissing(path.Join(folder, item), path.Join(sharedFolder, item)); err != nil {
				return err
			}
		}
	}
	return errors.Join(a.provideHeld(added), a.Dir.sync(unix.Syncfs))
}

// shareWithEarlier keeps shared data available after a rollback to a version that did not share the data yet. If a
// shared path still has the content that the version in use shipped, the earlier version keeps its own copy.
func (a *Activation) shareWithEarlier(ctx context.Context) error {
	dir, seeds, current, next := a.Dir, a.Seeds, a.From.Folder, a.next()
	a.Seeds = nil
	if current == "" || !a.ReusesVersion && a.To >= NumberOf(current) {
		return nil
	}
	names := dir.findSharedLinks(current, ".")
	data := newLiveData(ctx, dir, names)
	for _, name := range names {
		var err error
		switch isDeclared := slices.Contains(dir.Shared, name) || slices.Contains(dir.Shared, name+"/"); {
		case isDeclared || dir.crossesLink(path.Join(next, name)):
		case a.UndoesFailure && data.isLive(next, name): // Some replicas may still be using it.
		case data.differs(sharedFolder, name, current):
			_, err = data.link(next, name)
		case a.UndoesFailure && slices.Contains(seeds, name):
			err = dir.withdrawSeed(current, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withdrawSeed moves the untouched seed of a failed version back into its folder. The seed would otherwise block the
// shared place for the data that the app writes later.
func (d Dir) withdrawSeed(folder, name string) error {
	own, shared := path.Join(folder, name), path.Join(sharedFolder, name)
	if err := d.changed(d.root.Remove(own)); err != nil {
		return err
	}
	return errors.Join(d.renameCompanions(shared, own), d.rename(shared, own),
		d.Records.addSharedLater([]string{folder}, []string{name}))
}
