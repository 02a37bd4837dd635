package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const usage = `usage: plant work [BUS...]      work until SIGTERM; each BUS must accept a connection first
       plant bus BUS [DELAY]   be a data bus, a unix socket that is operational after DELAY
       plant check BUS         exit as soon as the bus is operational
       plant wait PATH         exit as soon as PATH exists
       plant web               be a web server on the socket that the daemon has opened
       plant visit URL N CMD…  have N visitors ask for URL, each time with a new connection, while a command runs`

// pollInterval is the time between two checks of a condition.
const pollInterval = 50 * time.Millisecond

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	commands := map[string]func(context.Context, []string) error{
		"work":  runWorker,
		"bus":   runBus,
		"check": waitForBus,
		"wait":  waitForPath,
		"web":   runWeb,
		"visit": runClients,
	}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil ||
		os.Args[1] != "work" && os.Args[1] != "web" && len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	if err := commands[os.Args[1]](ctx, os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "plant:", err)
		os.Exit(1)
	}
}

// appendJournal writes a line to the journal with the group and name of this process and the event.
func appendJournal(event string) error {
	path := os.Getenv("JOURNAL")
	if path == "" {
		return errors.New("JOURNAL is not set")
	}
	// Short appends are atomic, so all processes can share the file.
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, "%s:%s %s\n", os.Getenv("SUPERVISOR_GROUP_NAME"), os.Getenv("SUPERVISOR_PROCESS_NAME"),
		event)
	return errors.Join(err, f.Close())
}

func runWorker(ctx context.Context, buses []string) error {
	for _, path := range buses {
		conn, err := net.Dial("unix", path)
		if err != nil {
			return err
		}
		defer conn.Close()
	}
	if err := appendJournal("works"); err != nil {
		return err
	}
	<-ctx.Done()
	return appendJournal("stops")
}

func runBus(ctx context.Context, args []string) error {
	var delay time.Duration
	if len(args) > 1 {
		var err error
		delay, err = time.ParseDuration(args[1])
		if err != nil {
			return err
		}
	}
	if err := appendJournal("starts"); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return nil
	case <-time.After(delay):
	}
	// Listen under a temporary name, and rename the socket after the journal entry is written. Clients then
	// cannot log before the bus does. The rename also replaces the socket of a killed bus.
	tempPath := fmt.Sprintf("%s.%d", args[0], os.Getpid())
	ln, err := net.Listen("unix", tempPath)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { ln.Close() })
	if err := appendJournal("is operational"); err != nil {
		return err
	}
	if err := os.Rename(tempPath, args[0]); err != nil {
		return err
	}
	for {
		conn, err := ln.Accept()
		if ctx.Err() != nil {
			return appendJournal("stops")
		}
		if err != nil {
			return err
		}
		go func() {
			io.Copy(io.Discard, conn) // This returns when the client disconnects.
			conn.Close()
		}()
	}
}

func waitForBus(ctx context.Context, args []string) error {
	err := pollUntil(ctx, func() bool {
		conn, err := net.Dial("unix", args[0])
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return appendJournal("found the bus")
}

func waitForPath(ctx context.Context, args []string) error {
	return pollUntil(ctx, func() bool {
		_, err := os.Stat(args[0])
		return err == nil
	})
}

// pollUntil checks a condition repeatedly until it holds or ctx is canceled.
func pollUntil(ctx context.Context, done func() bool) error {
	for !done() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
	return nil
}
