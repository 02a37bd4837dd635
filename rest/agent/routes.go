package agent

import "net/http"

// route describes the handler for one HTTP method and path.
type route struct {
	verb, path    string
	registered    bool  // registered is true if the route requires a registered node.
	failureStatus int   // failureStatus is the HTTP status for a failure of the node; 0 means 500.
	bodyLimit     int64 // bodyLimit is the size limit of the request body in bytes; 0 means maxBody.
	run           func(*call) error
}

// requiredScope returns Read for a GET route and Global for all other routes.
func (r *route) requiredScope() Scope {
	if r.verb == http.MethodGet {
		return Read
	}
	return Global
}

// These are the size limits, in bytes, of a JSON request body and of a file for the trust store.
const (
	maxBody = 1 << 20
	maxFile = 10 << 20
)

// noRoute is the placeholder for a request that matches no route.
var noRoute = route{}

// routes lists all routes of the agent API.
var routes = []route{
	{verb: "GET", path: "/status", run: getStatus},
	{verb: "GET", path: "/status/workers", run: getWorkers},

	{verb: "GET", path: "/node", run: getNode},
	{verb: "POST", path: "/node", run: register},
	{verb: "PATCH", path: "/node", run: setToken},
	{verb: "DELETE", path: "/node", failureStatus: http.StatusServiceUnavailable, run: unregister},
	{verb: "GET", path: "/node/configstate", run: getState},
	{verb: "PUT", path: "/node/configstate", run: setState},
	{verb: "GET", path: "/node/userinput", run: getInputs},
	{verb: "POST", path: "/node/userinput", run: putInputs},
	{verb: "PUT", path: "/node/userinput", run: putInputs},
	{verb: "PATCH", path: "/node/userinput", run: patchInputs},
	{verb: "DELETE", path: "/node/userinput", run: deleteInputs},
	{verb: "GET", path: "/node/policy", run: getPolicy},
	{verb: "POST", path: "/node/policy", run: putPolicy},
	{verb: "PUT", path: "/node/policy", run: putPolicy},
	{verb: "PATCH", path: "/node/policy", run: patchPolicy},
	{verb: "DELETE", path: "/node/policy", run: deletePolicy},

	{verb: "GET", path: "/attribute", registered: true, run: listAttributes},
	{verb: "POST", path: "/attribute", registered: true, run: postAttribute},
	{verb: "GET", path: "/attribute/{id}", registered: true, run: getAttribute},
	{verb: "POST", path: "/attribute/{id}", registered: true, run: postWithID},
	{verb: "PUT", path: "/attribute/{id}", registered: true, run: putAttribute},
	{verb: "PATCH", path: "/attribute/{id}", registered: true, run: patchAttribute},
	{verb: "DELETE", path: "/attribute/{id}", registered: true, run: deleteAttribute},

	{verb: "GET", path: "/service", registered: true, run: listServices},
	{verb: "GET", path: "/service/config", registered: true, run: serviceConfigs},
	{verb: "POST", path: "/service/config", registered: true, run: configureService},
	{verb: "GET", path: "/service/configstate", registered: true, run: serviceStates},
	{verb: "POST", path: "/service/configstate", registered: true, run: setServiceStates},
	{verb: "GET", path: "/service/policy", registered: true, run: listPolicies},

	{verb: "GET", path: "/agreement", run: listAgreements},
	{verb: "GET", path: "/agreement/{id}", run: getAgreement},
	{verb: "DELETE", path: "/agreement/{id}", run: cancelAgreement},

	{verb: "GET", path: "/trust", bodyLimit: maxFile, run: listTrusted},
	{verb: "GET", path: "/trust/{filename}", bodyLimit: maxFile, run: readTrusted},
	{verb: "PUT", path: "/trust/{filename}", bodyLimit: maxFile, run: writeTrusted},
	{verb: "DELETE", path: "/trust/{filename}", bodyLimit: maxFile, run: removeTrusted},
	{verb: "GET", path: "/publickey", bodyLimit: maxFile, run: listTrusted},
	{verb: "GET", path: "/publickey/{filename}", bodyLimit: maxFile, run: readTrusted},
	{verb: "PUT", path: "/publickey/{filename}", bodyLimit: maxFile, run: writeTrusted},
	{verb: "DELETE", path: "/publickey/{filename}", bodyLimit: maxFile, run: removeTrusted},

	{verb: "GET", path: "/eventlog", run: newEvents},
	{verb: "DELETE", path: "/eventlog", run: deleteEvents},
	{verb: "GET", path: "/eventlog/all", run: allEvents},
	{verb: "GET", path: "/eventlog/surface", run: surfacedErrors},
	{verb: "DELETE", path: "/eventlog/prune", run: pruneEvents},
}
