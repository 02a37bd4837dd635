package datadir

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
)

// A node that an app has left still prepares the app's versions, which may read settings from the shared folder. Settings
// are the small files, other than databases, that the option shared names, and the environment files beside them.

const maxSettingsSize = 1 << 20

// keepSettings copies the settings from data that was set aside back into the shared folder.
func (d *Dir) keepSettings(aside string, items []string) error {
	p, err := d.openPlace(Shared, d.Record().Folders[Shared])
	if err != nil {
		return err
	}
	defer p.close()
	const name = stagedPrefix + "settings"
	d.sweep()
	defer snapshot.Remove(pin(p.work, name))
	staged, err := makePrivate(p.work, name)
	if err != nil {
		return err
	}
	defer staged.Close()
	if err := copySettings(p.work, p.nameIn(aside), staged, "", items); ignoreMissing(err) != nil {
		return fmt.Errorf("keep the settings in %s: %w", p.data.Name(), err)
	}
	names, err := listData(staged)
	return errors.Join(err, d.moveEntries(staged, p.data, names))
}

// copySettings copies the settings in a subfolder of parent. items lists the shared paths, and prefix is the
// subfolder's path as written in items.
func copySettings(parent *os.File, folder string, to *os.File, prefix string, items []string) error {
	from, err := openAt(parent, folder, unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer from.Close()
	entries, err := from.ReadDir(0)
	for _, e := range entries {
		name := e.Name()
		isInside := func(item string) bool { return strings.HasPrefix(item+"/", prefix+name+"/") }
		isListed := slices.ContainsFunc(items, isInside)
		isVariant, _ := path.Match(".env.[a-z]*", name)
		isEnvironment := path.Ext(name) == ".env" || isVariant
		switch {
		case err != nil:
			return err
		case e.IsDir() && isListed:
			err = copySettingsFolder(from, name, to, prefix+name+"/", items)
		case !e.IsDir() && (isListed || isEnvironment) && mayBeSettings(from, name):
			err = copyTree(pin(from, name), pin(to, name))
		}
	}
	return err
}

// copySettingsFolder creates a subfolder with its settings, unless it has none.
func copySettingsFolder(from *os.File, name string, to *os.File, prefix string, items []string) error {
	info, err := os.Lstat(pin(from, name))
	if err != nil {
		return err
	}
	sub, err := makePrivate(to, name)
	if err != nil {
		return err
	}
	defer sub.Close()
	err = errors.Join(copySettings(from, name, sub, prefix, items), copyAccess(info, sub), sub.Sync())
	_ = unix.Unlinkat(fd(to), name, unix.AT_REMOVEDIR) // This fails unless the folder is empty.
	return err
}

func mayBeSettings(parent *os.File, name string) bool {
	_, size, err := identify(fd(parent), name)
	return err == nil && size <= maxSettingsSize && !isSQLite(parent, TrimJournalSuffix(name))
}
