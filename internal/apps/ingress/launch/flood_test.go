package launch

import (
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// TestFloodsStayWithinTheMemoryCap relies on memoryCap: an ingress that exceeds it crashes and is replaced.
func TestFloodsStayWithinTheMemoryCap(t *testing.T) {
	slowtest.SkipIfShort(t)
	if hasRaceDetector() {
		t.Skip("needs a build without the race detector, which multiplies the memory")
	}
	// Such a head needs more than a megabyte once it is parsed.
	var fields strings.Builder
	for i := int64(0); fields.Len() < 63<<10; i++ {
		fields.WriteString(strconv.FormatInt(i, 36) + ":\n")
	}
	post := "POST / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 1000000\r\n"
	floods := []struct {
		name, sent string
		conns      int
	}{
		{name: "idle connections", conns: 10_500, sent: "GET /.well-known/supvisors/up HTTP/1.1\r\nHost: x\r\n\r\n"},
		{name: "unfinished heads", conns: 900, sent: post + fields.String()},
		{name: "large heads with stalled bodies", conns: 900, sent: post + fields.String() + "\r\n"},
		{name: "stalled bodies", conns: 900, sent: post + "\r\nx"},
	}
	for _, c := range floods {
		t.Run(c.name, func(t *testing.T) {
			var files syscall.Rlimit
			if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) != nil || files.Cur < uint64(c.conns+3000) {
				t.Skip("needs more open files: ulimit -n 16384")
			}
			n := startNode(t)
			pid := n.Status().PID
			release := n.hold()
			for i := range c.conns {
				conn, err := net.Dial("tcp", n.options.HTTP)
				n.must(err)
				defer conn.Close()
				conn.(*net.TCPConn).SetLinger(0) // Sockets in TIME_WAIT would take the ports of other tests.
				conn.SetDeadline(time.Now().Add(time.Minute))
				io.WriteString(conn, c.sent)
				if i%20 == 19 {
					n.must(n.visit(n.options.HTTP, "/"))
				}
			}
			release()
			if n.apply() != pid {
				t.Error("the ingress has crashed")
			}
		})
	}
}
