package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

func main() {
	bin := flag.String("bin", "bin", "directory with supvisors, supervisorctl and shop")
	dir := flag.String("dir", "examples/quickstart", "directory with node1.conf to node3.conf")
	flag.Parse()
	if err := run(*bin, *dir); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

func run(bin, dir string) error {
	// As a subreaper, the demo inherits the programs of a killed node and can kill them too. That simulates a
	// host that loses power.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become the reaper of the nodes: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	nodes, err := readNodes(bin, dir)
	if err != nil {
		return err
	}
	apis, err := configureAPIs(dir)
	if err != nil {
		return err
	}
	// The README names the same nodes. The APIs, the dashboard and the database must be on nodes that survive.
	victim, survivor := nodes[0], nodes[1]
	defer stopNodes(nodes)
	if err := formCluster(ctx, nodes, survivor); err != nil {
		return err
	}
	app := filepath.Join(dir, "run", "shop")
	if err := deployShop(ctx, bin, dir, app, survivor); err != nil {
		return err
	}
	first, err := readOverview(ctx, nodes)
	if err != nil {
		return err
	}
	first.print()
	printClients(bin, survivor)
	printAPIs(dir, apis)
	printExperiments(bin, app, victim, survivor)
	watchNodes(ctx, nodes, first)
	return nil
}
