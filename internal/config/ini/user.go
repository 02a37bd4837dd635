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

// The functions in this file accept "root" and numeric IDs without consulting the user database. A container
// image may have no such database, or may not list the user that the container runs as.

// UID parses the name of an existing user, or a numeric user ID.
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

// GID parses the name of an existing group, or a numeric group ID.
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

// isID reports whether n is a valid user or group ID. IDs have 32 bits, and the kernel reserves the highest
// value.
func isID(n int) bool { return n >= 0 && uint64(n) < math.MaxUint32 }

// GIDOf returns the primary group of a user.
func GIDOf(uid int) (int, error) {
	groups, err := GroupsOf(uid)
	if err != nil {
		return 0, err
	}
	return groups[0], nil
}

// GroupsOf returns the group IDs of a user without duplicates, the primary group first. A user that is not in
// the user database gets a group ID equal to the UID, and so shares no group with root.
func GroupsOf(uid int) ([]int, error) {
	u, err := user.LookupId(strconv.Itoa(uid))
	var unknown user.UnknownUserIdError
	switch {
	case errors.As(err, &unknown), errors.Is(err, fs.ErrNotExist):
		return []int{uid}, nil
	case err != nil:
		return nil, fmt.Errorf("cannot find user %d: %w", uid, err)
	}
	ids, err := u.GroupIds()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot find the groups of user %d: %w", uid, err)
	}
	var groups []int
	for _, id := range append([]string{u.Gid}, ids...) {
		gid, err := strconv.Atoi(id)
		if err != nil {
			return nil, fmt.Errorf("the ID of group %s of user %d is not a number: %w", id, uid, err)
		}
		if !slices.Contains(groups, gid) {
			groups = append(groups, gid)
		}
	}
	return groups, nil
}

// Owner parses "user" or "user:group". The returned gid is -1 if no group is given.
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
