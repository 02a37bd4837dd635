package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

func TestIngressRunsOnlyWhileThereAreRoutes(t *testing.T) {
	n := newNode(t)
	n.must(n.TryPorts(n.ctx))
	if n.Status() != (Status{}) || isListening(n.options.HTTP) {
		t.Fatalf("without routes, the port is open or the status is %+v", n.Status())
	}
	for range 2 {
		pid := n.apply()
		n.must(n.visit(n.options.HTTP, "/"))
		n.must(n.TryPorts(n.ctx))
		n.SetTable(nil)
		n.must(n.Sync(n.ctx))
		if n.Status() != (Status{}) || isListening(n.options.HTTP) {
			t.Fatalf("after the last route, the port is open or the status is %+v", n.Status())
		}
		n.awaitExit(pid)
	}
}

func TestIngressHasNoPrivileges(t *testing.T) {
	n := startNode(t)
	folder := fmt.Sprint("/proc/", n.Status().PID)
	threads, _ := filepath.Glob(folder + "/task/*/status")
	if len(threads) == 0 {
		t.Skip("needs a /proc that shows all processes")
	}
	privilege := regexp.MustCompile(`(?m)^([UG]id:.*\t0\b|Cap(Eff|Prm|Inh|Amb):.*[1-9a-f]|NoNewPrivs:\t0).*`)
	for _, file := range threads {
		status, err := os.ReadFile(file)
		n.must(err)
		for _, line := range privilege.FindAllString(string(status), -1) {
			if os.Geteuid() == 0 || !strings.HasPrefix(line, "Gid") {
				t.Errorf("%s has %q", file, line)
			}
		}
	}
	// Reading the environment needs the right to trace.
	environment, err := os.ReadFile(folder + "/environ")
	if len(environment) > 0 || err == nil && os.Geteuid() != 0 {
		t.Errorf("read %d bytes of the environment", len(environment))
	}
}

func TestFailedIngressIsReplacedWhileVisitorsWait(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP} {
		t.Run(sig.String(), func(t *testing.T) {
			if sig == syscall.SIGSTOP {
				slowtest.SkipIfShort(t)
			}
			n := startNode(t)
			pid := n.Status().PID
			n.must(syscall.Kill(pid, sig))
			n.awaitExit(pid)
			n.until("the daemon has reaped it", func() bool { return syscall.Kill(pid, 0) != nil })
			n.must(n.visit(n.options.HTTP, "/"))
		})
	}
}

func TestNextManagerTakesOver(t *testing.T) {
	n := startNode(t)
	old := n.Status().PID
	release := n.hold()
	stream, err := n.send(n.options.HTTP, "/stream")
	n.must(err)
	defer stream.Body.Close()
	for range 2 {
		n.Close()
		n.must(n.visit(n.options.HTTP, "/"))
		n.openManager()
		n.must(n.Sync(n.ctx))
		if !n.HasInherited() || !n.Status().HasHTTP {
			t.Fatalf("the Manager has not inherited the port: %+v", n.Status())
		}
		if inherited := n.Status().PID; n.apply() == inherited {
			t.Fatalf("the ingress was not replaced: %+v", n.Status())
		}
		n.must(n.visit(n.options.HTTP, "/"))
	}
	release()
	n.awaitExit(old)
	io.Copy(io.Discard, stream.Body)
	n.must(n.ctx.Err())
}

func TestOldIngressStaysIfItsSuccessorFails(t *testing.T) {
	n := startNode(t)
	old, address := n.Status().PID, n.options.HTTP
	n.options.User = "no-such-user"
	n.options.HTTP = freeAddress(t)
	if n.apply() != old || !strings.Contains(n.Status().StartProblem, "no-such-user") {
		t.Fatalf("the status is %+v, want the pid %d and a problem", n.Status(), old)
	}
	n.must(n.visit(address, "/"))
}

func TestRetiredIngressIsDrainedAndCounted(t *testing.T) {
	n := startNode(t)
	release := n.hold()
	n.options.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	if old := n.Status().PID; n.apply() == old {
		t.Fatal("new options did not replace the ingress")
	}
	n.must(n.visit(n.options.HTTP, "/"))
	n.must(n.RefreshCounts(n.ctx))
	n.currentInstance().fetchReport()
	if open := n.open.Load(); open != 1 {
		t.Errorf("%d requests are open, want 1", open)
	}
	short, cancel := context.WithTimeout(n.ctx, 200*time.Millisecond)
	defer cancel()
	if err := n.Drain(short, "shop:web_0"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Drain returned %v while a request was open", err)
	}
	release()
	n.must(n.Drain(n.ctx, "shop:web_0"))
	n.until("both requests are counted", func() bool { return n.requests.Load() == 2 && n.open.Load() == 0 })
}

func TestTakenPort(t *testing.T) {
	n := newNode(t)
	for _, isChange := range []bool{false, true} {
		previous := n.options.HTTP
		n.options.HTTP = freeAddress(t)
		other, err := net.Listen("tcp", n.options.HTTP)
		n.must(err)
		n.SetOptions(n.options)
		want := "cannot open the port " + n.options.HTTP + ": address already in use"
		if err := n.TryPorts(n.ctx); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("TryPorts returned %v, want %q", err, want)
		}
		if n.apply() == 0 || !strings.Contains(n.Status().PortProblem, want) {
			t.Errorf("the status is %+v, want a process and %q", n.Status(), want)
		}
		if isChange {
			n.must(n.visit(previous, "/"))
		}
		other.Close()
		n.until("the port opens", func() bool { return n.Status().PortProblem == "" })
		n.must(n.visit(n.options.HTTP, "/"))
		if isListening(previous) {
			t.Error("the previous port is still open")
		}
	}
}

func TestAddressThatOverlapsThePreviousOne(t *testing.T) {
	n := newNode(t)
	n.options.HTTP, n.options.HTTPS = "", n.options.HTTP
	n.apply()
	n.options.HTTP, n.options.HTTPS = n.options.HTTPS, ""
	n.apply()
	n.must(n.visit(n.options.HTTP, "/"))
}

func TestShutdownClosesThePortsAndFinishesRequests(t *testing.T) {
	n := startNode(t)
	release := n.hold()
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.Shutdown(n.ctx)
	}()
	n.until("the port closes", func() bool { return !isListening(n.options.HTTP) })
	select {
	case <-done:
		t.Error("Shutdown returned while a request was open")
	default:
	}
	release()
	<-done
	n.until("the socket is removed", func() bool { return os.Remove(n.dir) == nil })
	if n.apply() != 0 {
		t.Error("a table started an ingress after Shutdown")
	}
}

func TestIngressThatNoDaemonCanFindEnds(t *testing.T) {
	n := startNode(t)
	n.Close()
	n.must(os.RemoveAll(n.dir))
	n.awaitExit(n.Status().PID)
}

func TestAccessLogRotates(t *testing.T) {
	n := newNode(t)
	path := filepath.Join(t.TempDir(), "access.log")
	n.must(os.WriteFile(path, nil, 0o600))
	n.must(os.Truncate(path, accessLogMaxBytes-1))
	n.must(os.Chmod(path, 0o664))
	group := os.Getegid()
	if os.Geteuid() == 0 {
		group = 4
	}
	n.must(os.Chown(path, -1, group))
	n.options.AccessLog = path
	n.apply()
	n.must(n.visit(n.options.HTTP, "/first"))
	n.until("the log rotates", func() bool {
		_, err := os.Stat(path + ".1")
		return err == nil
	})
	n.must(n.visit(n.options.HTTP, "/second?token=x"))
	n.until("the request is logged without its query", func() bool {
		text, _ := os.ReadFile(path)
		return strings.Contains(string(text), `"path":"/second"`)
	})
	info, err := os.Stat(path)
	n.must(err)
	if gid := int(info.Sys().(*syscall.Stat_t).Gid); info.Mode() != 0o664 || gid != group {
		t.Errorf("the new file has mode %v and group %d, unlike the rotated one", info.Mode(), gid)
	}
}

func TestNewAccessLogIsClosedToOthers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access.log")
	if err := new(Manager).appendAccessLog(path, nil); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o640 {
		t.Errorf("got %+v and %v, want mode 0640", info, err)
	}
}

func TestDaemonChecksWhatTheIngressSends(t *testing.T) {
	if got := string(keepJSONLines([]byte("{}\n\x1b[2J}\n1\n{}"))); got != "{}\n" {
		t.Errorf("the access log got %q", got)
	}

	filter := countFilter{}
	filter.admit(&route.Table{Node: "n1", Programs: []route.Program{{App: "shop", Name: "web", Replicas: []route.Replica{
		{Name: "shop:web_0", Node: "n1", Version: 1},
		{Name: "shop:web_1", Node: "n2", Version: 1},
	}}}})
	sent := route.Counts{
		Programs: []route.ProgramCounts{{App: "shop", Program: "web"}, {App: "shop", Program: "invented"}},
		Replicas: []route.ReplicaCounts{
			{App: "shop", Program: "web", Replica: "shop:web_0", Version: 1},
			{App: "shop", Program: "web", Replica: "shop:web_0", Version: 1, Open: -1},
			{App: "shop", Program: "web", Replica: "shop:web_0", Version: 2},
			{App: "shop", Program: "web", Replica: "shop:web_1", Version: 1},
		},
	}
	want := route.Counts{Programs: sent.Programs[:1], Replicas: sent.Replicas[:1]}
	if got := filter.apply(sent); !reflect.DeepEqual(got, want) {
		t.Errorf("the counts are %+v, want %+v", got, want)
	}

	n := newNode(t)
	in := &instance{m: n.Manager}
	for status := range 1000 {
		in.logErrors([]route.ErrorCount{{Status: status / 2, Cause: "a flood"}})
	}
	if lines := n.log.Count("a flood"); lines != maxErrorLines {
		t.Errorf("the log has %d errors, want %d", lines, maxErrorLines)
	}

	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	n.must(err)
	if _, err := newPort(control.Socket(fd)); err == nil {
		t.Error("a socket that does not listen was taken for a port")
	}
}
