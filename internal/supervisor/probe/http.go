package probe

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// maxHeader is the maximum number of bytes that a check reads from an HTTP response.
const maxHeader = 64 << 10

// httpCheck sends the same pre-encoded request repeatedly. It avoids http.Transport, which costs more and
// cannot report the response of a server that does not speak HTTP.
type httpCheck struct {
	// host is the server name for TLS, and address is the HOST:PORT to connect to.
	host, address string
	secure        bool
	request       []byte
}

func newHTTPCheck(target string, headers []process.Header) (*httpCheck, error) {
	req, err := http.NewRequest(http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	req.Close = true
	// The User-Agent identifies the checks in the program's access log.
	req.Header.Set("User-Agent", "supvisors")
	if user := req.URL.User; user != nil {
		password, _ := user.Password()
		req.SetBasicAuth(user.Username(), password)
	}
	for _, h := range headers {
		req.Header.Set(h.Name, h.Value.Reveal())
	}
	req.Host = cmp.Or(req.Header.Get("Host"), req.Host)
	p := &httpCheck{host: (&url.URL{Host: req.Host}).Hostname(), secure: req.URL.Scheme == "https"}
	port := "80"
	if p.secure {
		port = "443"
	}
	p.address = net.JoinHostPort(req.URL.Hostname(), cmp.Or(req.URL.Port(), port))
	var text bytes.Buffer
	err = req.Write(&text)
	p.request = text.Bytes()
	return p, err
}

// newHTTPCheckFunc returns the blocking check for an HTTP or HTTPS URL.
func newHTTPCheckFunc(target string, headers []process.Header) func(context.Context) error {
	p, err := newHTTPCheck(target, headers)
	if err != nil {
		return func(context.Context) error { return simplifyError(err) }
	}
	return p.get
}

// get runs the check once.
func (p *httpCheck) get(ctx context.Context) error {
	resp, err := p.fetchHeader(ctx)
	if err == nil && resp.StatusCode >= 400 {
		return fmt.Errorf("HTTP status %d", resp.StatusCode)
	}
	return err
}

// fetchHeader sends the request and reads only the header of the response.
func (p *httpCheck) fetchHeader(ctx context.Context) (*http.Response, error) {
	conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", p.address)
	if err != nil {
		return nil, simplifyError(err)
	}
	if p.secure {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, ServerName: p.host})
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()

	if _, err := conn.Write(p.request); err != nil {
		return nil, simplifyError(err)
	}
	limited := &io.LimitedReader{R: conn, N: maxHeader}
	reader := bufio.NewReaderSize(limited, 512)
	for {
		resp, err := http.ReadResponse(reader, nil)
		switch {
		case err != nil && limited.N == 0:
			return nil, fmt.Errorf("more than %d bytes of HTTP header", maxHeader)
		case err != nil:
			return nil, simplifyError(err)
		// A 1xx status is informational, so the loop reads on to the final response.
		case resp.StatusCode >= 200:
			return resp, nil
		}
	}
}
