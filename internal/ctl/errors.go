package ctl

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/rpc"
)

// pyError is an error that is printed like a Python exception of the given class, to match Supervisor's client.
type pyError struct{ class, text string }

func (e pyError) Error() string { return e.text }

// Windows has its own numbers for the errors of sockets. No other system uses numbers this high.
const (
	winsockReset    syscall.Errno = 10054
	winsockTimedOut syscall.Errno = 10060
	winsockRefused  syscall.Errno = 10061
)

func isConnectionRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, winsockRefused)
}

// errnoClasses maps system errors to Python's exception classes. All other system errors are an OSError.
var errnoClasses = map[syscall.Errno]string{
	syscall.ECONNREFUSED: "ConnectionRefusedError",
	syscall.ECONNRESET:   "ConnectionResetError",
	syscall.EPIPE:        "BrokenPipeError",
	syscall.ENOENT:       "FileNotFoundError",
	syscall.EACCES:       "PermissionError",
	syscall.EPERM:        "PermissionError",
	syscall.ETIMEDOUT:    "TimeoutError",
	winsockRefused:       "ConnectionRefusedError",
	winsockReset:         "ConnectionResetError",
	winsockTimedOut:      "TimeoutError",
}

// formatException formats an error as Supervisor's client prints the corresponding Python exception.
func formatException(err error) string {
	class, text := toPythonException(err)
	return fmt.Sprintf("<class '%s'>, %s", class, text)
}

// toPythonException returns the class and text of the exception that Supervisor's client would raise for err.
func toPythonException(err error) (class, text string) {
	var errno syscall.Errno
	var raised pyError
	var unknownHost *net.DNSError
	var refused *rpc.StatusError
	var slow net.Error
	fault, isFault := asFault(err)
	switch {
	case isFault:
		return "xmlrpc.client.Fault", faultText(fault)
	case errors.As(err, &raised):
		return raised.class, raised.text
	case errors.As(err, &refused):
		return "xmlrpc.client.ProtocolError", fmt.Sprintf("<ProtocolError for 127.0.0.1/RPC2: %s>", refused.Status)
	case errors.As(err, &errno):
		class = errnoClasses[errno]
		if class == "" {
			class = "OSError"
		}
		return class, fmt.Sprintf("[Errno %d] %s", int(errno), capitalize(errno.Error()))
	case errors.As(err, &unknownHost) && unknownHost.IsNotFound:
		return "socket.gaierror", "[Errno -2] Name or service not known"
	case errors.As(err, &slow) && slow.Timeout():
		return "TimeoutError", "timed out"
	case err == io.EOF:
		return "EOFError", "EOF when reading a line"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "http.client.RemoteDisconnected", "Remote end closed connection without response"
	}
	return "Exception", err.Error()
}

func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// faultText formats an RPC fault as Python's str() does.
func faultText(f *rpc.Fault) string { return fmt.Sprintf("<Fault %d: %s>", f.Code, ini.Repr(f.Text)) }

// asFault returns the fault in err, if there is one.
func asFault(err error) (*rpc.Fault, bool) {
	var f *rpc.Fault
	ok := errors.As(err, &f)
	return f, ok
}

// isFault reports whether err is a fault with that code.
func isFault(err error, code int) bool {
	f, ok := asFault(err)
	return ok && f.Code == code
}

// errorReason returns the text of an RPC fault without the leading fault name. For any other error, it returns
// the whole text.
func errorReason(err error) string {
	fault, ok := asFault(err)
	if !ok {
		return err.Error()
	}
	return fault.Detail()
}

// isUnauthorized reports whether the server has responded with HTTP status 401.
func isUnauthorized(err error) bool {
	var refused *rpc.StatusError
	return errors.As(err, &refused) && refused.Code == 401
}

// dialError returns why the client could not connect to the server, or nil for any other error.
func dialError(err error) error {
	if network, ok := errors.AsType[*net.OpError](err); ok && network.Op == "dial" {
		return network.Err
	}
	return nil
}

// isMissingRoute reports whether the server lacks the route of a request other than an XML-RPC call. Supervisor
// responds to an unknown POST or PUT with status 400. Our daemon explains that status, so its error is a fault.
func isMissingRoute(err error) bool {
	status, ok := errors.AsType[*rpc.StatusError](err)
	return ok && slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound, http.StatusNotImplemented}, status.Code)
}

// routeError converts the error for a missing route to the fault for a missing method. It returns others as they are.
func routeError(err error) error {
	if isMissingRoute(err) {
		return rpc.NewFault(rpc.UnknownMethod)
	}
	return err
}
