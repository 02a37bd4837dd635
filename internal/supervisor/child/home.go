package child

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

const homePrefix = "HOME="

func isHomeVariable(variable string) bool { return strings.HasPrefix(variable, homePrefix) }

// provideHome gives a command of an app a HOME that it can write: the inherited one, that of its account, or a folder
// that the daemon creates. isProtected is the option protect. After an error, the command is unchanged.
//
// HOME is not part of a process.Spec, because it depends on the disk, and because a changed Spec restarts its process.
func (c *Command) provideHome(app process.App, isProtected bool) error {
	uid := posix.EffectiveUID(c.UID)
	var homes []string
	if i := slices.IndexFunc(c.Env, isHomeVariable); i >= 0 {
		homes = append(homes, strings.TrimPrefix(c.Env[i], homePrefix))
	}
	if account, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		homes = append(homes, account.HomeDir)
	}
	for _, home := range homes {
		if (!isProtected || c.Box.AllowsLastingWrites(home)) && safepath.IsWritableFolder(uid, home) {
			c.setHome(home)
			return nil
		}
	}
	home := userpath.Of(app, uid).Home()
	if err := makeHome(home, uid); err != nil {
		return fmt.Errorf("cannot use %s as HOME: %w; repair that folder, or set HOME in environment", home, err)
	}
	c.setHome(home)
	if isProtected {
		c.Box = c.Box.WithWritable(home)
	}
	return nil
}

func (c *Command) setHome(home string) {
	c.Env = append(slices.DeleteFunc(c.Env, isHomeVariable), homePrefix+home)
}

// makeHome creates a private folder for a user, unless the folder exists. The user may replace the folder with another
// file at any time, so makeHome does not follow links, and changes the owner only if the folder is empty.
func makeHome(path string, uid int) error {
	return safepath.At(path, func(parent int, name string) error {
		if err := unix.Mkdirat(parent, name, 0o700); err != nil && !errors.Is(err, unix.EEXIST) {
			return err
		}
		fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		folder := os.NewFile(uintptr(fd), path)
		defer folder.Close()
		// The owner is read second, because a concurrent start may change the folder's owner and add files.
		_, err = folder.Readdirnames(1)
		isEmpty := err == io.EOF
		var info unix.Stat_t
		if err := unix.Fstat(fd, &info); err != nil || int(info.Uid) == uid {
			return err
		}
		if !isEmpty || int(info.Uid) != os.Geteuid() {
			return errors.New("it belongs to another user")
		}
		gid, err := ini.GIDOf(uid)
		if err != nil {
			return err
		}
		return folder.Chown(uid, gid)
	})
}
