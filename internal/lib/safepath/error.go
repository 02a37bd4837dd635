package safepath

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// A RefusedError reports a link that was not followed because another user may have planted it.
type RefusedError struct {
	Link string // Link is the path of the link.
	User string // User is the owner of the link, if it is a symbolic link.
	Hard bool   // Hard is true for a hard link.
}

func (e *RefusedError) Error() string { return e.Reason() + "; " + e.Hint() }

// Is reports whether target is [fs.ErrPermission].
func (e *RefusedError) Is(target error) bool { return target == fs.ErrPermission }

// Reason returns the part of the error message that explains why the link was refused.
func (e *RefusedError) Reason() string {
	if e.Hard {
		return fmt.Sprintf("the hard link %s is refused, because users who may not open the file can write its folder",
			e.Link)
	}
	return fmt.Sprintf("the symbolic link %s is refused, because it belongs to user %s, "+
		"who lacks the required access to its target", e.Link, e.User)
}

// Hint returns the part of the error message that explains how to fix the problem.
func (e *RefusedError) Hint() string {
	if e.Hard {
		return "remove it, or replace it by a copy if it is intended"
	}
	return "remove the link, or if it is intended, run chown -h root " + shellword.Quote(e.Link)
}

// AsRefused returns the [*RefusedError] that err wraps, or nil.
func AsRefused(err error) *RefusedError {
	refused, _ := errors.AsType[*RefusedError](err)
	return refused
}
