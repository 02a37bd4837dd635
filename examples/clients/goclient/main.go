// Goclient prints the state of a cluster and its processes. If a process is named, it first restarts that process.
//
// Usage:
//
//	goclient URL [APPLICATION:PROCESS]
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if flag.NArg() < 1 || flag.NArg() > 2 {
		log.Fatal("usage: goclient URL [APPLICATION:PROCESS]")
	}
	if err := run(flag.Arg(0), flag.Arg(1)); err != nil {
		log.Fatal(err)
	}
}

func run(url, namespec string) error {
	client, err := rpc.NewClient(rpc.ClientConfig{URL: url})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	if namespec != "" {
		if err := client.RestartClusterProcess(ctx, rpc.StrategyLessLoaded, namespec, "", true); err != nil {
			return err
		}
	}
	state, err := client.GetSupvisorsState(ctx)
	if err != nil {
		return err
	}
	fmt.Println(state.StateName, "with the Master", state.MasterIdentifier)
	processes, err := client.GetAllClusterProcessInfo(ctx)
	if err != nil {
		return err
	}
	for _, p := range processes {
		fmt.Println(p.Namespec(), p.StateName, p.Identifiers)
	}
	return nil
}
