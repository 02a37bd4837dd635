package listener

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// An OpenError reports why a socket could not be opened. Its message is the one that Supervisor prints after
// "Error: ", followed by the address, which Supervisor omits.
type OpenError struct {
	Address string // Address is the configured socket path or host:port.
	Err     error
}

// Error returns the message of Supervisor's options.openhttpservers, followed by the address.
func (e *OpenError) Error() string {
	if errors.Is(e.Err, syscall.EADDRINUSE) {
		return fmt.Sprintf("Another program is already listening on a port that one of our HTTP servers is configured to use.  "+
			"Shut this program down first before starting supervisord. (%s)", e.Address)
	}
	const help = "Cannot open an HTTP server: "
	var errno syscall.Errno
	if errors.As(e.Err, &errno) {
		return fmt.Sprintf(help+"socket.error reported errno.%s (%d) (%s: %s)", unix.ErrnoName(errno), errno, e.Address,
			errno)
	}
	return fmt.Sprintf(help+"%s: %s", e.Address, e.Err)
}

// Unwrap returns the underlying error, such as a [syscall.Errno].
func (e *OpenError) Unwrap() error { return e.Err }
