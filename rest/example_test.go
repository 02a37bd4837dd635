package rest_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// This example serves one RPC method. The method is read-only, so its route uses GET, and its required parameter
// becomes a path segment.
func ExampleNew() {
	table, err := rpc.NewTable(rpc.Method{
		Name:   "supervisor.getPID",
		Doc:    "Return the PID of a process.",
		Access: rpc.Read,
		Params: []rpc.Param{{Name: "name", Kind: rpc.String, Doc: "name of the process"}},
		Result: rpc.Result{Kind: rpc.Int, Type: 0, Doc: "the PID"},
		Fn: func(_ context.Context, args rpc.Args) (any, error) {
			if name := args.String(0); name != "web" {
				return nil, rpc.NewFault(rpc.BadName, name)
			}
			return 4711, nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	// With Rich, an unknown name gets status 404 instead of 400.
	gateway, err := rest.New(rest.Config{Table: table, Rich: true})
	if err != nil {
		log.Fatal(err)
	}

	for _, path := range []string{"/supervisor/getPID/web", "/supervisor/getPID/db"} {
		response := httptest.NewRecorder()
		gateway.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
		fmt.Printf("%d %s", response.Code, response.Body)
	}
	// Output:
	// 200 4711
	// 404 {"message": "BAD_NAME: db", "code": 10}
}

// This example sends a browser's preflight request from a trusted origin. The wrapped handler is not called.
func ExampleCORS() {
	handler := rest.CORS([]string{"https://ops.example.com"}, http.NotFoundHandler())

	request := httptest.NewRequest(http.MethodOptions, "/supervisor/stopProcess/web", nil)
	request.Header.Set("Origin", "https://ops.example.com")
	request.Header.Set("Access-Control-Request-Method", http.MethodPost)
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, request)

	fmt.Println(response.Code)
	fmt.Println(response.Header().Get("Access-Control-Allow-Origin"))
	fmt.Println(response.Header().Get("Access-Control-Allow-Methods"))
	// Output:
	// 204
	// https://ops.example.com
	// POST
}
