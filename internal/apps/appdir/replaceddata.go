package appdir

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// This file supports the commands that save or replace the shared data as a whole.

// FindUnlistedLinks returns the shared paths with content that the version in use reaches through links, and that
// s.Dir.Shared does not cover. After a rollback, a version may have more links than it lists itself.
func (s Switch) FindUnlistedLinks() (items []string) {
	links := s.lastLinks
	if len(s.sources()) > 0 {
		links = s.Dir.findSharedLinks(s.From.Folder, ".")
	}
	for _, item := range links {
		if findCovering(s.Dir.Shared, item) != "" || !s.Dir.HasContent(path.Join(sharedFolder, item)) {
			continue
		}
		if len(s.Dir.SharedFiles([]string{item})) == 0 {
			item += "/"
		}
		items = append(items, item)
	}
	return items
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
	data := newLiveData(ctx, s.Dir, later)
	for _, item := range later {
		if findCovering(s.Dir.Shared, path.Clean(item)) != "" || !s.Dir.hasDatabase(ctx, path.Join(sharedFolder, item)) {
			continue
		}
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
	if err := s.makeUnlistedFolders(later); err != nil {
		return err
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

// makeUnlistedFolders creates the missing folders behind the links that later versions have left in the version in use.
func (s Switch) makeUnlistedFolders(later []LaterVersion) (err error) {
	items, _ := s.Dir.Records.readSharedLater(NumberOf(s.From.Folder)) // linkSharedLater reports the error.
	for _, v := range later {
		items = append(items, v.Shared...)
	}
	for _, item := range items {
		if s.Dir.linksTo(path.Join(s.From.Folder, item), path.Join(sharedFolder, item)) {
			err = errors.Join(err, s.Dir.makeFolder(path.Dir(sharedFolder+"/"+item)))
		}
	}
	return err
}

// HasReplacedLinks reports whether the newest copy of a shared file may be in the folder of a running version.
func (s Switch) HasReplacedLinks(ctx context.Context) bool {
	return s.findReplacedLinks(ctx).hasCopies()
}
