package ctl

import (
	"crypto/tls"
	"net"
	"os"
	"strings"
	"testing"
)

// TestConnectionHint covers the errors that a real connection gives only after a timeout, or with a name server.
func TestConnectionHint(t *testing.T) {
	c := newControl(options{serverURL: "https://host:9001"}, nil, nil, nil)
	for want, err := range map[string]error{
		"If its port has no TLS": os.ErrDeadlineExceeded,
		"does not use TLS":       tls.RecordHeaderError{},
		"Check the firewall":     &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded},
		"Check its spelling":     &net.OpError{Op: "dial", Err: &net.DNSError{IsNotFound: true}},
	} {
		if got := c.connectionHint(err); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
