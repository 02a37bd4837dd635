package notify

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// deliveryTimeout is how long a receiver may take for one message.
const deliveryTimeout = 30 * time.Second

// client follows only redirects that repeat the POST. After 301, 302 and 303, net/http would send a GET, and
// the resulting page would look like a successful delivery.
var client = &http.Client{CheckRedirect: func(r *http.Request, before []*http.Request) error {
	// The Referer header would reveal the secret URL to the next server.
	r.Header.Del("Referer")
	if r.Method != http.MethodPost || len(before) == maxRedirects {
		return http.ErrUseLastResponse
	}
	return nil
}}

const maxRedirects = 10

// post sends a message to an address. The error is a [*statusError] or an [*unreachableError].
func post(ctx context.Context, address secret.URL, m message) error {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address.Reveal(), bytes.NewReader(m.json()))
	if err != nil {
		return newUnreachableError(err, address)
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(r)
	if err != nil {
		return newUnreachableError(err, address)
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return newStatusError(resp, address)
	}
	// Drain the body so that the connection can be reused.
	_, _ = io.CopyN(io.Discard, resp.Body, maxBodyBytes)
	return nil
}

// runCommand runs the command of a receiver with the text of m on its standard input, and with the body that a webhook
// would get in a file. Both are in memory, so that an alert about a full disk still arrives.
func runCommand(ctx context.Context, children *child.System, n config.Notify, m message, body []byte) error {
	if refusal, ok := errors.AsType[*child.FeatureError](child.CheckFeature(ctx, children, child.Memfd)); ok {
		return refusal
	}
	stdin, err := newMemoryFile(m.Text + "\n")
	if err != nil {
		return err
	}
	defer stdin.Close()
	bodyFile, err := newMemoryFile(string(body) + "\n")
	if err != nil {
		return err
	}
	defer bodyFile.Close()
	command, err := child.Once{
		Section:   "notify:" + n.Name,
		Option:    "command",
		Line:      n.Command,
		Shell:     n.Shell,
		Env:       []string{"SUPVISORS_NODE=" + m.Node, "SUPVISORS_JSON_FILE=" + child.ExtraFilePath},
		Stdin:     stdin,
		ExtraFile: bodyFile,
		Limit:     deliveryTimeout,
	}.InApp(ctx, n.App, n.Environment, n.EnvFiles)
	if err == nil {
		err = children.RunOnce(ctx, command)
	}
	if err != nil { // The error ends with output of the command, which may quote the address of a webhook.
		return errors.New(secret.RedactCommand(sanitizeReason(err.Error(), addressesIn(n.Command)...)))
	}
	return nil
}

// addressesIn returns the web addresses in a command line.
func addressesIn(command string) (addresses []secret.URL) {
	for _, match := range regexp.MustCompile(`https?://[^\s'"]+`).FindAllString(command, -1) {
		addresses = append(addresses, secret.URL(match))
	}
	return addresses
}

// newMemoryFile returns an anonymous in-memory file that contains text.
func newMemoryFile(text string) (*os.File, error) {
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
