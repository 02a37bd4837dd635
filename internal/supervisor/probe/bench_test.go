package probe

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// TestMain lets the test binary also run the checked servers in a separate process, so that their CPU time is
// not counted.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "serve" {
		serve(os.Args[2])
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// serve listens on 100 ports and on 100 Unix sockets in a directory, prints their checks, and exits when stdin
// is closed.
func serve(folder string) {
	for i := range 100 {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			panic(err)
		}
		path := filepath.Join(folder, fmt.Sprint(i))
		socket, err := net.Listen("unix", path)
		if err != nil {
			panic(err)
		}
		go http.Serve(port, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		go func() {
			for {
				conn, err := socket.Accept()
				if err != nil {
					panic(err)
				}
				conn.Close()
			}
		}()
		fmt.Printf("tcp://%s\nunix://%s\nhttp://%[1]s/\n", port.Addr(), path)
	}
	fmt.Println()
	bufio.NewReader(os.Stdin).ReadByte()
}

// BenchmarkCheck reports the share of a CPU core needed to check 10,000 programs every ten seconds. The metric
// "limit" is that cost relative to the bare system calls of one connection per check.
func BenchmarkCheck(b *testing.B) {
	cmd := exec.Command("/proc/self/exe", "serve", b.TempDir())
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	defer cmd.Wait()
	defer in.Close()
	var checks []process.Check
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != ""; {
		c, err := process.ParseCheck(lines.Text())
		if err != nil {
			b.Fatal(err)
		}
		checks = append(checks, c)
	}
	for _, scheme := range []string{"tcp", "unix", "http"} {
		b.Run(scheme, func(b *testing.B) {
			var own []process.Check
			for _, c := range checks {
				if strings.HasPrefix(c.Target, scheme+":") {
					own = append(own, c)
				}
			}
			benchmark(b, own)
		})
	}
}

// benchmark runs b.N checks. The first checks run at once instead of after one period.
func benchmark(b *testing.B, checks []process.Check) {
	const programs, period = 10_000, 10 * time.Second
	p := New()
	defer p.Close()
	var answers atomic.Int64
	enough := make(chan struct{})
	count := func(err error) error {
		if err == errWouldBlock || p.ctx.Err() != nil {
			return err
		}
		if err != nil {
			b.Error(err)
		}
		if answers.Add(1) == int64(b.N) {
			close(enough)
		}
		return err
	}
	p.mu.Lock()
	for i := range programs {
		t := &Task{
			request: Request{Check: checks[i%len(checks)], Period: period, Timeout: time.Second},
			prober:  p,
			ctx:     p.ctx,
		}
		look, wait := newCheckFuncs(t.request)
		t.tryCheck = func() error { return count(look()) }
		t.blockingCheck = func(ctx context.Context) error { return count(wait(ctx)) }
		t.onResult = func(error) {}
		t.due = time.Now().Add(rand.N(period)).Truncate(100 * time.Millisecond)
		p.queue.add(t)
	}
	p.timer.Reset(0)
	p.mu.Unlock()

	before, begun := cpuTime(b, unix.RUSAGE_SELF), time.Now()
	b.ResetTimer()
	<-enough
	b.StopTimer()
	used := cpuTime(b, unix.RUSAGE_SELF) - before
	each := float64(used.Microseconds()) / float64(b.N)
	b.ReportMetric(each, "cpu-µs/check")
	b.ReportMetric(each/float64(systemCalls(b, checks).Microseconds()), "limit")
	b.ReportMetric(100*used.Seconds()/time.Since(begun).Seconds(), "%core")
}

// systemCalls returns the cost of the bare system calls for one connection, including the request and response
// if any.
func systemCalls(b *testing.B, checks []process.Check) time.Duration {
	const count = 5000
	question, answer := []byte("GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"), make([]byte, 512)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	before := cpuTime(b, unix.RUSAGE_THREAD)
	for i := range count {
		c := checks[i%len(checks)]
		_, target, _ := strings.Cut(c.Target, "://")
		domain, to := unix.AF_UNIX, unix.Sockaddr(&unix.SockaddrUnix{Name: target})
		if c.Kind != process.CheckUnix {
			domain, to = unix.AF_INET, sockaddrs(parseLiteralAddress(strings.TrimSuffix(target, "/")))[0]
		}
		fd, err := unix.Socket(domain, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err == nil {
			err = unix.Connect(fd, to)
		}
		if err == nil && c.Kind == process.CheckHTTP {
			_, err = unix.Write(fd, question)
			_, _ = unix.Read(fd, answer)
		}
		if err != nil {
			b.Fatal(err)
		}
		_ = unix.Close(fd)
	}
	return (cpuTime(b, unix.RUSAGE_THREAD) - before) / count
}

func cpuTime(b *testing.B, whose int) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(whose, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
