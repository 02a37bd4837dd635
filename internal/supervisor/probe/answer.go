package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrUnasked is wrapped by answers that say nothing about the program: the daemon was not able to ask.
var ErrUnasked = errors.New("could not be asked")

// errLater is the answer of a look that would have to wait.
var errLater = errors.New("no answer yet")

func later() error { return errLater }

// maxText is how long the text of an answer may be: servers have a say in it.
const maxText = 150

// plain puts an error of the network in a few words for users.
func plain(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	switch err {
	case nil:
		return nil
	case unix.ECONNREFUSED:
		return errors.New("refused")
	case unix.EMFILE:
		return fmt.Errorf("%w: %w, raise minfds", ErrUnasked, err)
	case unix.ENFILE, unix.ENOMEM, unix.ENOBUFS, unix.EAGAIN:
		return fmt.Errorf("%w: %w", ErrUnasked, err)
	case io.EOF, io.ErrUnexpectedEOF:
		return errors.New("closed without an answer")
	}
	if late, ok := err.(interface{ Timeout() bool }); ok && late.Timeout() {
		return context.DeadlineExceeded
	}
	if text := err.Error(); len(text) > maxText {
		return errors.New(strings.ToValidUTF8(text[:maxText], "") + "…")
	}
	return err
}
