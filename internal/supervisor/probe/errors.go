package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrNotPerformed is wrapped by errors that say nothing about the program, because the daemon could not run the
// check.
var ErrNotPerformed = errors.New("the health check could not run")

// errWouldBlock is returned by a non-blocking check that cannot get a result without waiting.
var errWouldBlock = errors.New("no response yet")

var errRefused = errors.New("refused")

func alwaysWouldBlock() error { return errWouldBlock }

// maxErrorLength limits the length of a check's error text, which can contain data from the server.
const maxErrorLength = 150

// explainShortage returns an error that wraps ErrNotPerformed if err means that the daemon lacks descriptors, processes
// or memory. Otherwise it returns nil.
func explainShortage(err error) error {
	switch errno, _ := errors.AsType[unix.Errno](err); errno {
	case unix.EMFILE:
		return fmt.Errorf("%w: %w, raise minfds", ErrNotPerformed, errno)
	case unix.ENFILE, unix.ENOMEM, unix.ENOBUFS, unix.EAGAIN:
		return fmt.Errorf("%w: %w", ErrNotPerformed, errno)
	}
	return nil
}

// trySocket returns the reason why the daemon cannot open a socket, or nil.
func trySocket() error {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// simplifyError converts a network error to a short message for users.
func simplifyError(err error) error {
	cause := err
	if _, isLookup := errors.AsType[*net.DNSError](err); isLookup {
		cause = trySocket() // The resolver does not pass on the errors of system calls.
	}
	if shortage := explainShortage(cause); shortage != nil {
		return shortage
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	switch err {
	case nil:
		return nil
	case unix.ECONNREFUSED:
		return errRefused
	case io.EOF, io.ErrUnexpectedEOF:
		return errors.New("closed without a response")
	}
	if late, ok := err.(interface{ Timeout() bool }); ok && late.Timeout() {
		return context.DeadlineExceeded
	}
	if text := err.Error(); len(text) > maxErrorLength {
		return errors.New(strings.ToValidUTF8(text[:maxErrorLength], "") + "…")
	}
	return err
}
