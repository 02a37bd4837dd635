package fakeprog

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"syscall"
	"time"
)

// recordSignals plays "signals PIDFILE FILE". It writes its pid to PIDFILE, and lists each SIGHUP and SIGTERM in FILE.
// It exits on SIGTERM.
func recordSignals(args []string) {
	signals := catch(syscall.SIGHUP, syscall.SIGTERM)
	writeAtomically(args[0], fmt.Sprintln(os.Getpid()))
	file := openForAppend(args[1])
	for sig := range signals {
		fmt.Fprintln(file, sig)
		if sig == syscall.SIGTERM {
			return
		}
	}
}

// runExclusively plays "only FILE NAME", a program that must never run twice. It locks FILE and appends "start NAME",
// after "twice NAME" if another process has the lock. It appends "stop NAME" and exits 300 ms after SIGTERM.
func runExclusively(args []string) {
	stop := catch(syscall.SIGTERM)
	file, name := openForAppend(args[0]), args[1]
	if !tryLock(file) {
		fmt.Fprintln(file, "twice", name)
	}
	fmt.Fprintln(file, "start", name)
	<-stop
	<-time.After(300 * time.Millisecond)
	fmt.Fprintln(file, "stop", name)
}

// runExclusivelyAndBriefly plays "short FILE". It starts like "only", and exits by itself within half a second.
func runExclusivelyAndBriefly(args []string) {
	file := openForAppend(args[0])
	defer file.Close()
	if !tryLock(file) {
		fmt.Fprintln(file, "twice")
	}
	fmt.Fprintln(file, "start")
	<-time.After(rand.N(500 * time.Millisecond))
}

func tryLock(file *os.File) bool {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}

// ReadyFile returns the name of the file that the roles "stay" and "work" create in their working directory once they
// handle SIGTERM.
func ReadyFile(pid int) string { return fmt.Sprintf("ready.%d", pid) }

// stopSlowly plays "stay MILLISECONDS". It exits that long after SIGTERM, and outlives its daemon.
func stopSlowly(args []string) {
	delay := time.Duration(number(args[0])) * time.Millisecond
	stop := catch(syscall.SIGTERM)
	check(os.WriteFile(ReadyFile(os.Getpid()), nil, 0o600))
	<-stop
	<-time.After(delay)
}

// workWhileDaemonLives plays "work MILLISECONDS". It is like "stay", but exits with status 3 when its daemon dies.
func workWhileDaemonLives(args []string) {
	go func() {
		io.Copy(io.Discard, os.Stdin) // The daemon holds the other end.
		os.Exit(3)
	}()
	stopSlowly(args)
}

// echoSignals plays "echo-signals". It prints "up", and then the name of each SIGHUP, SIGUSR1 and SIGTERM. It exits on
// SIGTERM.
func echoSignals([]string) {
	signals := catch(syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGTERM)
	fmt.Println("up")
	for sig := range signals {
		fmt.Println(sig)
		if sig == syscall.SIGTERM {
			return
		}
	}
}

// ignoreSignals plays "stubborn". It is like "echo-signals", but does not exit on SIGTERM.
func ignoreSignals([]string) {
	signals := catch(syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGTERM)
	fmt.Println("up")
	for sig := range signals {
		fmt.Println(sig)
	}
}

// announceAndStopSlowly plays "slow [MILLISECONDS]". It prints "up", and exits that long after SIGTERM. The default is
// one second.
func announceAndStopSlowly(args []string) {
	delay := time.Second
	if len(args) > 0 {
		delay = time.Duration(number(args[0])) * time.Millisecond
	}
	stop := catch(syscall.SIGTERM)
	fmt.Println("up")
	<-stop
	<-time.After(delay)
}

// traceLife plays "trace FILE NAME DURATION". It appends "NAME starts" to FILE, "NAME stops" on SIGTERM, and
// "NAME ends" when it exits DURATION later.
func traceLife(args []string) {
	stop := catch(syscall.SIGTERM)
	note := func(step string) {
		// Reopen the file for each line, because a test may have removed it since the previous line.
		file := openForAppend(args[0])
		defer file.Close()
		fmt.Fprintln(file, args[1], step)
	}
	note("starts")
	<-stop
	note("stops")
	if delay, err := time.ParseDuration(args[2]); err == nil {
		<-time.After(delay)
	}
	note("ends")
}

// recordStopOrder plays "last FILE NAME". It creates FILE.NAME once it handles SIGTERM. On SIGTERM it appends NAME to
// FILE and exits.
func recordStopOrder(args []string) {
	stop := catch(syscall.SIGTERM)
	path, name := args[0], args[1]
	check(os.WriteFile(path+"."+name, nil, 0o600))
	<-stop
	fmt.Fprintln(openForAppend(path), name)
}
