package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// stopNodes shuts the nodes down with SIGTERM. It kills nodes that take more than 15 seconds, and any orphans.
func stopNodes(nodes []*demoNode) {
	nodes = runningNodes(nodes)
	for _, n := range nodes {
		n.cmd.Process.Signal(syscall.SIGTERM) // An error means that the node has already exited.
	}
	limit, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	for _, n := range nodes {
		select {
		case <-n.exited:
		case <-limit.Done():
			n.cmd.Process.Kill()
			<-n.exited
		}
	}
	killChildren(nodes)
}

// killChildren kills the children of this program that are not nodes, and reaps them.
func killChildren(nodes []*demoNode) {
	for _, pid := range children() {
		if !isNode(nodes, pid) {
			syscall.Kill(-pid, syscall.SIGKILL)
			syscall.Kill(pid, syscall.SIGKILL)
			var status syscall.WaitStatus
			if _, err := syscall.Wait4(pid, &status, 0, nil); err != nil && !errors.Is(err, syscall.ECHILD) {
				fmt.Fprintln(os.Stderr, "demo: reap", pid, err)
			}
		}
	}
}

func isNode(nodes []*demoNode, pid int) bool {
	for _, n := range nodes {
		if n.cmd.Process.Pid == pid {
			return true
		}
	}
	return false
}

// children returns the pids of the children of this process.
func children() []int {
	var pids []int
	files, _ := filepath.Glob("/proc/self/task/*/children") // Glob fails only for an invalid pattern.
	for _, f := range files {
		data, err := os.ReadFile(f)
		if err != nil { // The thread has exited.
			continue
		}
		for _, field := range strings.Fields(string(data)) {
			var pid int
			if _, err := fmt.Sscan(field, &pid); err == nil {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}
