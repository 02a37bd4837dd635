package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// runWeb serves its pid over HTTP on the first inherited socket. On shutdown it finishes all accepted
// connections, while new ones wait in the backlog for the next process. It avoids http.Server.Shutdown, which
// would drop clients that have not sent their request yet.
func runWeb(ctx context.Context, _ []string) error {
	if os.Getenv("LISTEN_PID") != strconv.Itoa(os.Getpid()) {
		return errors.New("there is no socket for this process")
	}
	socket := os.NewFile(3, "socket")
	ln, err := net.FileListener(socket)
	if err != nil {
		return err
	}
	socket.Close()
	context.AfterFunc(ctx, func() { ln.Close() })
	var open sync.WaitGroup
	server := http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "web", os.Getpid()) }),
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				open.Add(1)
			case http.StateClosed:
				open.Done()
			}
		},
	}
	if err := server.Serve(ln); ctx.Err() == nil {
		return err
	}
	server.SetKeepAlivesEnabled(false) // This closes the idle connections.
	open.Wait()
	return nil
}

// requestStats counts the outcomes of the requests of all clients.
type requestStats struct {
	sync.Mutex
	answered, refused, reset, failed int
	longest                          time.Duration
	last                             error
}

func runClients(ctx context.Context, args []string) error {
	n := 0
	if len(args) > 2 {
		n, _ = strconv.Atoi(args[1])
	}
	if n < 1 {
		return errors.New(usage)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var all requestStats
	var visitors sync.WaitGroup
	for range n {
		visitors.Go(func() {
			for ctx.Err() == nil {
				all.record(timeRequest(&client, args[0]))
			}
		})
	}
	cmd := exec.CommandContext(ctx, args[2], args[3:]...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	err := cmd.Run()
	stop()
	visitors.Wait()
	fmt.Printf("%d refused, %d reset, %d failed\n", all.refused, all.reset, all.failed)
	fmt.Printf("%d answered, after %v at most\n", all.answered, all.longest.Round(time.Millisecond))
	return errors.Join(err, all.last)
}

// timeRequest sends a GET request and returns how long the response took.
func timeRequest(client *http.Client, url string) (time.Duration, error) {
	start := time.Now()
	response, err := client.Get(url)
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
		response.Body.Close()
	}
	return time.Since(start), err
}

func (v *requestStats) record(took time.Duration, err error) {
	v.Lock()
	defer v.Unlock()
	v.longest = max(v.longest, took)
	switch {
	case err == nil:
		v.answered++
		return
	case errors.Is(err, syscall.ECONNREFUSED):
		v.refused++
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, io.EOF):
		v.reset++
	default:
		v.failed++
	}
	v.last = err
}
