package appdir

import (
	"context"
	"errors"
	"path"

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
	// On another node, the version would lack its links to these databases.
	_, unlisted, searchErr := s.findUnlisted(ctx)
	add(path.Join(s.Dir.Path, s.From.Folder), unlisted, searchErr)
	for _, home := range s.Dir.Homes() {
		parent, err := Open(config.Release{Path: path.Dir(home.Path)}, "")
		if err != nil {
			return nil, err
		}
		names, err := parent.findDatabases(ctx, path.Base(home.Path), s.Dir.App.Disposable, func(string) bool { return true })
		add(home.Path, names, errors.Join(err, parent.Close()))
	}
	return paths, err
}

// AdoptShared makes the version in use read new shared data. It creates the folders that this data lacks, and sets
// aside the files that the app has saved over its links, which would hide the new data. The app must be stopped.
func (s Switch) AdoptShared(ctx context.Context) error {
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
	return nil
}

// HasReplacedLinks reports whether the newest copy of a shared file may be in the folder of a running version.
func (s Switch) HasReplacedLinks(ctx context.Context) bool {
	return s.findReplacedLinks(ctx).hasCopies()
}
