package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http/httptest"

	"github.com/supvisors/supvisors/rpc"
)

// connectToFakeCluster returns a client for a stand-in of a cluster, in which both nodes run shop:web.
func connectToFakeCluster() (client *rpc.Client, stop func()) {
	method := func(name string, result any, err error, params ...rpc.Param) rpc.Method {
		return rpc.Method{Name: "supvisors." + name, Params: params,
			Fn: func(context.Context, rpc.Args) (any, error) { return result, err }}
	}
	web := rpc.ClusterProcessInfo{Application: "shop", Name: "web", Identifiers: []string{"host1:9001", "host2:9001"}}
	text, flag := rpc.Param{Kind: rpc.String}, rpc.Param{Kind: rpc.Boolean}
	table, err := rpc.NewTable(
		method("get_supvisors_state", rpc.SupvisorsState{StateName: "OPERATION", MasterIdentifier: "host1:9001"}, nil),
		method("get_conflicts", []rpc.ClusterProcessInfo{web}, nil),
		method("start_application", nil, rpc.NewFault(rpc.AlreadyStarted, "shop"), text, text, flag),
	)
	if err != nil {
		log.Fatal(err)
	}
	node := httptest.NewServer(&rpc.Handler{Table: table})
	client, err = rpc.NewClient(rpc.ClientConfig{URL: node.URL})
	if err != nil {
		log.Fatal(err)
	}
	return client, node.Close
}

func ExampleClient_GetSupvisorsState() {
	client, stop := connectToFakeCluster()
	defer stop()

	state, err := client.GetSupvisorsState(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(state.StateName, "with the Master", state.MasterIdentifier)
	// Output: OPERATION with the Master host1:9001
}

func ExampleClient_GetConflicts() {
	client, stop := connectToFakeCluster()
	defer stop()

	conflicts, err := client.GetConflicts(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range conflicts {
		fmt.Println(p.Namespec(), "runs on", p.Identifiers)
	}
	// Output: shop:web runs on [host1:9001 host2:9001]
}

func ExampleClient_StartApplication() {
	client, stop := connectToFakeCluster()
	defer stop()

	err := client.StartApplication(context.Background(), rpc.StrategyLessLoaded, "shop", true)
	if fault, ok := errors.AsType[*rpc.Fault](err); ok && fault.Code == rpc.AlreadyStarted {
		fmt.Println("shop was already running")
	} else if err != nil {
		log.Fatal(err)
	}
	// Output: shop was already running
}
