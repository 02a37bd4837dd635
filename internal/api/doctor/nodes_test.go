package doctor

import (
	"net"
	"net/url"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

// The advice for an absent node mentions its name only if the name may lead to a wrong address.
func TestAdviceForChangedAddress(t *testing.T) {
	for _, c := range []struct {
		host string
		err  error
		want bool
	}{
		{host: "h2", err: &net.DNSError{IsNotFound: true}, want: true},
		{host: "h2", err: &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}, want: true},
		{host: "h2", err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}},
		{host: "10.0.0.2", err: &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}},
	} {
		absent := &cluster.InstanceView{Identity: cluster.Identity{Nick: "two", Host: c.host, Port: 9001}}
		hint := diagnoseAbsentNode(&cluster.View{Self: &cluster.InstanceView{}}, absent, c.err).Hint
		if strings.Contains(hint, "let the name "+c.host+" resolve") != c.want {
			t.Errorf("%s, %v: the hint is %q", c.host, c.err, hint)
		}
	}
}

func TestUnansweredOmitsInternalURL(t *testing.T) {
	got := Unanswered("two", &url.Error{Op: "Post", URL: "https://h2/cluster/call", Err: syscall.ECONNREFUSED}).Problem
	if !strings.HasSuffix(got, "(connection refused)") {
		t.Errorf("the problem is %q, want only the cause in parentheses", got)
	}
}
