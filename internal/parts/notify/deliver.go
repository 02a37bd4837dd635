package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// patience is how long a receiver may take for one message.
const patience = 30 * time.Second

// client follows a redirect only if that repeats the POST. After 301, 302 and 303 Go would ask with GET, and take the page that comes for a success.
var client = &http.Client{CheckRedirect: func(r *http.Request, before []*http.Request) error {
	if r.Method != http.MethodPost || len(before) == maxRedirects {
		return http.ErrUseLastResponse
	}
	return nil
}}

const maxRedirects = 10

// answerError is the answer of a receiver that has not taken a message.
type answerError struct {
	code             int
	status, location string
}

// Error implements error.
func (e *answerError) Error() string {
	if e.location != "" {
		return fmt.Sprintf("it answers %s; if %s is its new address, set url to it", e.status, e.location)
	}
	return "it answers " + e.status
}

// refused reports whether a receiver will never take this message: the message, or the address, is wrong.
func refused(err error) bool {
	var answer *answerError
	return errors.As(err, &answer) && answer.code/100 == 4 && answer.code != http.StatusRequestTimeout && answer.code != http.StatusTooManyRequests
}

// post sends a message to an address.
func post(ctx context.Context, url string, m message) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(m.json()))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, 64<<10) // the connection can be used again
	if resp.StatusCode/100 != 2 {
		return &answerError{resp.StatusCode, resp.Status, resp.Header.Get("Location")}
	}
	return nil
}

// run gives a message to the command of a receiver, on its standard input.
func run(ctx context.Context, children *child.System, n config.Notify, m message) error {
	stdin, err := memory(m.Text + "\n")
	if err != nil {
		return err
	}
	defer stdin.Close()
	return children.RunOnce(ctx, child.Once{Section: "notify:" + n.Name, Option: "command", Line: n.Command, Env: []string{"SUPVISORS_NODE=" + m.Node}, Stdin: stdin,
		Limit: patience})
}

// memory returns a file that holds a text and no disk knows of.
func memory(text string) (*os.File, error) {
	fd, err := unix.MemfdCreate("notification", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	f := os.NewFile(uintptr(fd), "notification")
	if _, err = f.WriteString(text); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
