package ini

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os/user"
	"slices"
	"strconv"
	"strings"
)

// Root and numbers need no list of users or groups: an image of a container may have none, or one without the user that the container runs as.

// UID reads the name of a user that exists, or a number.
func UID(s string) (int, error) {
	if n, err := Int(s); err == nil {
		if !isID(n) {
			return 0, fmt.Errorf("Invalid user id %s", s)
		}
		return n, nil
	}
	u, err := user.Lookup(s)
	switch {
	case err == nil:
		return strconv.Atoi(u.Uid)
	case s == "root":
		return 0, nil
	}
	return 0, Errorf(KindUnknownUser, "Invalid user name %s", s)
}

// GID reads the name of a group that exists, or a number.
func GID(s string) (int, error) {
	if n, err := Int(s); err == nil {
		if !isID(n) {
			return 0, fmt.Errorf("Invalid group id %s", s)
		}
		return n, nil
	}
	g, err := user.LookupGroup(s)
	switch {
	case err == nil:
		return strconv.Atoi(g.Gid)
	case s == "root":
		return 0, nil
	}
	return 0, fmt.Errorf("Invalid group name %s", s)
}

// isID reports whether the kernel takes a number for a user or a group; it has 32 bits, and the highest one stands for none.
func isID(n int) bool { return n >= 0 && uint64(n) < math.MaxUint32 }

// GIDOf returns the primary group of a user.
func GIDOf(uid int) (int, error) {
	groups, err := GroupsOf(uid)
	if err != nil {
		return 0, err
	}
	return groups[0], nil
}

// GroupsOf returns the groups of a user, each once: its primary one, then those that list it. A user that is in no list has the group of its own
// number, and so none in common with root.
func GroupsOf(uid int) ([]int, error) {
	u, err := user.LookupId(strconv.Itoa(uid))
	var unknown user.UnknownUserIdError
	switch {
	case errors.As(err, &unknown), errors.Is(err, fs.ErrNotExist):
		return []int{uid}, nil
	case err != nil:
		return nil, fmt.Errorf("find user %d: %w", uid, err)
	}
	ids, err := u.GroupIds()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("find groups of user %d: %w", uid, err)
	}
	var groups []int
	for _, id := range append([]string{u.Gid}, ids...) {
		gid, err := strconv.Atoi(id)
		if err != nil {
			return nil, fmt.Errorf("group %s of user %d: %w", id, uid, err)
		}
		if !slices.Contains(groups, gid) {
			groups = append(groups, gid)
		}
	}
	return groups, nil
}

// Owner reads user or user:group; the group is -1 when it is not given.
func Owner(s string) (uid, gid int, err error) {
	name, group, both := strings.Cut(s, ":")
	uid, err = UID(name)
	gid = -1
	if err == nil && both {
		gid, err = GID(group)
	}
	if err != nil {
		return -1, -1, fmt.Errorf("Invalid user:group definition %s", s)
	}
	return uid, gid, nil
}
