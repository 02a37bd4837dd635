package appdir

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// This file supports the commands that save or replace the shared data as a whole.

// FindStrayDatabases returns the absolute paths of the databases that are neither shared nor disposable, in the folders
// from which the app runs and in its home folders. s.Dir.App must not be nil.
func (s Switch) FindStrayDatabases(ctx context.Context) (paths []string, err error) {
	add := func(folder string, names []string, searchErr error) {
		for _, name := range names {
			paths = append(paths, path.Join(folder, name))
		}
		err = errors.Join(err, searchErr)
	}
	for _, folder := range s.sources() {
		w, err := s.Dir.FindWritten(ctx, folder, s.Dir.SharedFiles(s.Dir.Shared))
		add(path.Join(s.Dir.Path, folder), w.Databases, err)
	}
	for _, home := range s.Dir.Homes() {
		names, err := s.Dir.findHomeDatabases(ctx, home.Path)
		add(home.Path, names, err)
	}
	return paths, err
}

// findHomeDatabases returns the databases in a home folder that are not disposable. It skips node_modules/, because
// a home folder has no baseline that shows whether a database came with a package.
func (d Dir) findHomeDatabases(ctx context.Context, home string) ([]string, error) {
	parent, err := Open(config.Release{Path: path.Dir(home)}, "")
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	patterns := append([]string{packagesFolder}, d.App.Disposable...)
	return parent.findDatabases(ctx, path.Base(home), patterns, func(string) bool { return true })
}

// FindUnlistedLinks returns the shared paths that the version in use does not list, but reaches through links, as after
// a rollback. On another node, the version may lack these links. s.Dir.App must not be nil.
func (s Switch) FindUnlistedLinks(ctx context.Context) (items []string, err error) {
	items, _, err = s.findUnlisted(ctx)
	return items, err
}

// AddLinks gives the version in use the links that FindUnlistedLinks has found on another node. It keeps what the app has
// written at these paths. The app must be stopped.
func (s Switch) AddLinks(ctx context.Context, items []string) error {
	data := newLiveData(ctx, s.Dir, items)
	for _, item := range items {
		if s.From.Folder == "" || !filepath.IsLocal(item) || path.Clean(item) == "." {
			return fmt.Errorf("cannot link the shared path %.100q into the version in use", item)
		}
		if _, err := data.link(s.From.Folder, item); err != nil {
			return err
		}
	}
	return s.Dir.sync(unix.Syncfs)
}

// linkSharedLater links the version in use to the databases that a later version has put into the shared folder. It
// skips a path at which the app has written its own data in the folder of the version in use.
func (s Switch) linkSharedLater(ctx context.Context) error {
	later, err := s.Dir.Records.readSharedLater(NumberOf(s.From.Folder))
	if err != nil || len(later) == 0 || s.Dir.App == nil {
		return err
	}
	databases, err := s.Dir.findDatabases(ctx, sharedFolder, s.Dir.App.Disposable, func(name string) bool {
		return findCovering(later, name) != "" && findCovering(s.Dir.Shared, name) == ""
	})
	data := newLiveData(ctx, s.Dir, later)
	for _, name := range databases {
		item := findCovering(later, name)
		if !s.Dir.crossesLink(path.Join(s.From.Folder, item)) && !data.isLive(s.From.Folder, path.Clean(item)) {
			err = errors.Join(err, s.Dir.linkShared(s.From.Folder, item))
		}
	}
	return err
}

// A LaterVersion is a version from which the app was rolled back.
type LaterVersion struct {
	Number    int
	Shared    []string
	HasFailed bool
}

// linkItemsOf gives the version in use the links that a rollback from v has made on the node that had the data; see
// Activation.shareWithEarlier.
func (s Switch) linkItemsOf(ctx context.Context, v LaterVersion) (err error) {
	data, folder := newLiveData(ctx, s.Dir, v.Shared), s.From.Folder
	for _, item := range v.Shared {
		switch name := path.Clean(item); {
		case folder == "" || s.Dir.crossesLink(path.Join(folder, name)):
		case v.HasFailed && data.isLive(folder, name):
		case data.differs(sharedFolder, name, FolderOf(v.Number)):
			_, linkErr := data.link(folder, item)
			err = errors.Join(err, linkErr)
		}
	}
	return err
}

// AdoptShared makes the version in use read new shared data. It creates the folders that this data lacks, and sets
// aside the files that the app has saved over its links, which would hide the new data. The app must be stopped.
func (s Switch) AdoptShared(ctx context.Context, later []LaterVersion) error {
	for _, item := range s.Dir.Shared {
		if err := s.Dir.makeFolder(path.Dir(sharedFolder + "/" + item)); err != nil {
			return err
		}
	}
	links := s.findReplacedLinks(ctx)
	for _, name := range links.names {
		for _, own := range links.findCopies(name) {
			if err := links.setAside(own); err != nil {
				return err
			}
			if err := s.Dir.replaceByLink(own, path.Join(s.Dir.Path, sharedFolder, name)); err != nil {
				return err
			}
		}
	}
	for _, v := range later {
		if err := s.linkItemsOf(ctx, v); err != nil {
			return err
		}
	}
	return s.linkSharedLater(ctx) // The record outlives the later version.
}

// HasReplacedLinks reports whether the newest copy of a shared file may be in the folder of a running version.
func (s Switch) HasReplacedLinks(ctx context.Context) bool {
	return s.findReplacedLinks(ctx).hasCopies()
}
