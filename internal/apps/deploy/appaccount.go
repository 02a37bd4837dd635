package deploy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// accountToolTimeout limits one run of a tool such as useradd, which may wait for the lock of the user database.
const accountToolTimeout = time.Minute

// accountCommands holds the command lines that create an account on this host.
type accountCommands struct {
	addUser []string
	// addGroup and removeGroup are nil if addUser creates the group.
	addGroup, removeGroup []string
}

// accountCreator creates the system accounts of apps.
type accountCreator struct {
	children *child.System
	log      *activitylog.Log
	// mu keeps the tools that create accounts from competing for the user database.
	mu sync.Mutex
}

// findTool returns the path of an administrator's program, or "".
func (c *accountCreator) findTool(name string) string {
	path, err := c.children.Lookup(name, append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin", "/sbin"))
	if err != nil || !filepath.IsAbs(path) {
		return ""
	}
	return path
}

// planAccount returns the commands that would create a missing account, or the reason why they cannot succeed.
func (c *accountCreator) planAccount(account config.AppAccount) (accountCommands, error) {
	const home = "/nonexistent" // The daemon provides a HOME in the app's path.
	name, shell := account.Name, c.findTool("nologin")
	if shell == "" {
		shell = "/bin/false"
	}
	useradd, adduser, addgroup := c.findTool("useradd"), c.findTool("adduser"), c.findTool("addgroup")
	_, groupErr := user.LookupGroup(name)
	switch {
	case groupErr == nil:
		return accountCommands{}, fmt.Errorf("the group %s exists without the app's account: "+
			"rename the app or that group, or set user", name)
	case unix.Access("/etc", unix.W_OK) != nil:
		return accountCommands{}, accountError(account, "/etc is read-only for the daemon, as with systemd's ProtectSystem")
	case useradd != "":
		return accountCommands{
			addUser: []string{useradd, "-r", "-U", "-M", "-d", home, "-s", shell, "-c", account.Comment, name},
		}, nil
	case adduser != "" && addgroup != "": // These are the tools of BusyBox.
		return accountCommands{
			addUser:     []string{adduser, "-S", "-D", "-H", "-h", home, "-s", shell, "-g", account.Comment, "-G", name, name},
			addGroup:    []string{addgroup, "-S", name},
			removeGroup: []string{filepath.Join(filepath.Dir(addgroup), "delgroup"), name},
		}, nil
	}
	return accountCommands{}, accountError(account, "the host has neither useradd nor adduser")
}

// accountError takes the reason as text, because a read-only /etc must not count as an error of the app's disk.
func accountError(account config.AppAccount, reason string) error {
	return fmt.Errorf("cannot create the account %s: %s; set user in %s, or create it as with useradd -r -U -c '%s' %[1]s",
		account.Name, reason, config.AppFile, account.Comment)
}

// lockAccounts makes the daemons of one host take turns. useradd looks for the name before it locks the user database,
// so two runs for one name can both succeed, and the second changes the user ID. Any user can hold this lock, so
// lockAccounts returns without it after a while.
func lockAccounts() (unlock func()) {
	const timeout, pause = 20 * time.Second, 20 * time.Millisecond
	etc, err := os.Open("/etc")
	if err != nil {
		return func() {}
	}
	deadline := time.Now().Add(timeout)
	for unix.Flock(int(etc.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK && time.Now().Before(deadline) {
		time.Sleep(pause)
	}
	return func() { etc.Close() }
}

// createAccount creates the account of an app, unless it exists. Nothing removes it, because files keep its user ID.
func (c *accountCreator) createAccount(app string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	unlock := lockAccounts()
	defer unlock()
	account := config.AccountOf(app)
	commands, err := c.planAccount(account)
	if err == nil {
		err = c.runAccountCommands(account, commands)
	}
	// After a failure, the account exists if another daemon of this host has created it meanwhile.
	exists, lookupErr := account.Exists()
	switch {
	case exists:
		return nil
	case err == nil && lookupErr == nil:
		return accountError(account, commands.addUser[0]+" did not add it to /etc/passwd")
	}
	return errors.Join(err, lookupErr)
}

func (c *accountCreator) runAccountCommands(account config.AppAccount, commands accountCommands) error {
	run := func(args []string) error {
		if args == nil {
			return nil
		}
		// A cancelled roll-out must not kill a tool that is rewriting the user database.
		ctx, cancel := context.WithTimeout(context.Background(), accountToolTimeout)
		defer cancel()
		command := child.Command{Path: args[0], Args: args, Env: os.Environ(), UID: -1, Umask: -1}
		if output, err := child.Output(ctx, c.children, command); err != nil {
			// The same command would fail for the user too, so the advice differs from that of accountError.
			return fmt.Errorf("cannot create the account %s: %s: %v: %s; correct that and deploy again, or set user in %s. "+
				"If no system ID is free, remove the accounts of undeployed apps, or widen the range in /etc/login.defs",
				account.Name, args[0], err, bytes.TrimSpace(output), config.AppFile)
		}
		return nil
	}
	if err := run(commands.addGroup); err != nil {
		return err
	}
	if err := run(commands.addUser); err != nil {
		_ = run(commands.removeGroup) // The next attempt reports a group that remains.
		return err
	}
	c.log.Info("created the account of an app", "account", account.Name)
	return nil
}
