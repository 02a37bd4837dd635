package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http/httptest"

	"github.com/supvisors/supvisors/rpc"
)

// startFakeDaemon stands in for supervisord in the examples. Its group "shop" has two processes.
func startFakeDaemon() *httptest.Server {
	nameAndWait := []rpc.Param{{Name: "name", Kind: rpc.String}, {Name: "wait", Kind: rpc.Boolean}}
	table, err := rpc.NewTable(
		rpc.Method{
			Name: "supervisor.getAllProcessInfo",
			Fn: func(context.Context, rpc.Args) (any, error) {
				return []rpc.ProcessInfo{
					{Group: "shop", Name: "web", State: 20, StateName: "RUNNING", PID: 4711},
					{Group: "shop", Name: "worker", StateName: "STOPPED"},
				}, nil
			},
		},
		rpc.Method{
			Name:   "supervisor.startProcess",
			Params: nameAndWait,
			Fn: func(_ context.Context, args rpc.Args) (any, error) {
				if name := args.String(0); name == "shop:web" {
					return nil, rpc.NewFault(rpc.AlreadyStarted, name)
				}
				return true, nil
			},
		},
	)
	if err != nil {
		log.Fatal(err)
	}
	return httptest.NewServer(&rpc.Handler{Table: table})
}

// This example lists the processes of a daemon.
func Example() {
	daemon := startFakeDaemon()
	defer daemon.Close()

	// A real daemon has a URL such as "http://localhost:9001" or "unix:///run/supervisor.sock".
	client, err := rpc.NewClient(rpc.ClientConfig{URL: daemon.URL})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	processes, err := client.GetAllProcessInfo(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range processes {
		fmt.Printf("%s:%s %s\n", p.Group, p.Name, p.StateName)
	}
	// Output:
	// shop:web RUNNING
	// shop:worker STOPPED
}

// This example uses the fault code to recognize a process that is already running.
func ExampleClient_StartProcess() {
	daemon := startFakeDaemon()
	defer daemon.Close()

	client, err := rpc.NewClient(rpc.ClientConfig{URL: daemon.URL})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	for _, name := range []string{"shop:web", "shop:worker"} {
		err := client.StartProcess(context.Background(), name, true)
		var fault *rpc.Fault
		switch {
		case errors.As(err, &fault) && fault.Code == rpc.AlreadyStarted:
			fmt.Println(name, "was already running")
		case err != nil:
			log.Fatal(err)
		default:
			fmt.Println(name, "started")
		}
	}
	// Output:
	// shop:web was already running
	// shop:worker started
}

// This example serves a method with an optional parameter, and calls it by name.
func ExampleHandler() {
	table, err := rpc.NewTable(rpc.Method{
		Name:   "demo.greet",
		Params: []rpc.Param{{Name: "name", Kind: rpc.String, Optional: true, Default: "world"}},
		Result: rpc.Result{Kind: rpc.String},
		Fn: func(_ context.Context, args rpc.Args) (any, error) {
			return "hello, " + args.String(0), nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	server := httptest.NewServer(&rpc.Handler{Table: table})
	defer server.Close()

	client, err := rpc.NewClient(rpc.ClientConfig{URL: server.URL})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	var greeting string
	if err := client.Call(context.Background(), "demo.greet", &greeting); err != nil {
		log.Fatal(err)
	}
	fmt.Println(greeting)
	// Output: hello, world
}

func ExampleAssign() {
	value := rpc.Map{{Name: "name", Value: "web"}, {Name: "pid", Value: 4711}, {Name: "group", Value: "shop"}}

	// The member "group" has no matching field, so Assign ignores it.
	var process struct {
		Name string `xmlrpc:"name"`
		PID  int    `xmlrpc:"pid"`
	}
	if err := rpc.Assign(&process, value); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%+v\n", process)
	// Output: {Name:web PID:4711}
}
