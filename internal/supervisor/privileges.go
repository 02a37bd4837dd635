package supervisor

import (
	"fmt"
	"syscall"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// DropPrivileges switches the daemon from root to the given user. It sets the groups first, because that is not
// permitted after setuid.
func DropPrivileges(uid int) error {
	groups, err := ini.GroupsOf(uid)
	if err != nil {
		// The wording and capitalization of these messages match Supervisor.
		return fmt.Errorf("Can't find uid %d: %w", uid, err)
	}
	if err := syscall.Setgroups(groups); err != nil {
		return fmt.Errorf("Could not set groups of effective user: %w", err)
	}
	if err := syscall.Setgid(groups[0]); err != nil {
		return fmt.Errorf("Could not set group id of effective user: %w", err)
	}
	if err := syscall.Setuid(uid); err != nil {
		return fmt.Errorf("set uid %d: %w", uid, err)
	}
	return nil
}
