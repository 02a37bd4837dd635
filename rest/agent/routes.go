package agent

import "net/http"

// route is one verb of one path.
type route struct {
	verb, path string
	registered bool  // needs a node that is
	failure    int   // the status when the node could not do it
	limit      int64 // of the body, in bytes
	run        func(*call) error
}

// needs returns the scope that a caller must have: to read, Read is enough.
func (r *route) needs() Scope {
	if r.verb == http.MethodGet {
		return Read
	}
	return Global
}

const (
	maxBody = 1 << 20
	maxFile = 10 << 20

	broken = http.StatusInternalServerError
)

// none is the route of what is none.
var none = route{failure: broken}

// routes are all there are.
var routes = []route{
	{verb: "GET", path: "/status", registered: false, failure: broken, limit: maxBody, run: status},
	{verb: "GET", path: "/status/workers", registered: false, failure: broken, limit: maxBody, run: workers},

	{verb: "GET", path: "/node", registered: false, failure: broken, limit: maxBody, run: getNode},
	{verb: "POST", path: "/node", registered: false, failure: broken, limit: maxBody, run: register},
	{verb: "PATCH", path: "/node", registered: false, failure: broken, limit: maxBody, run: setToken},
	{
		verb:       "DELETE",
		path:       "/node",
		registered: false,
		failure:    http.StatusServiceUnavailable,
		limit:      maxBody,
		run:        unregister,
	},
	{verb: "GET", path: "/node/configstate", registered: false, failure: broken, limit: maxBody, run: getState},
	{verb: "PUT", path: "/node/configstate", registered: false, failure: broken, limit: maxBody, run: setState},
	{verb: "GET", path: "/node/userinput", registered: false, failure: broken, limit: maxBody, run: getInputs},
	{verb: "POST", path: "/node/userinput", registered: false, failure: broken, limit: maxBody, run: putInputs},
	{verb: "PUT", path: "/node/userinput", registered: false, failure: broken, limit: maxBody, run: putInputs},
	{verb: "PATCH", path: "/node/userinput", registered: false, failure: broken, limit: maxBody, run: patchInputs},
	{verb: "DELETE", path: "/node/userinput", registered: false, failure: broken, limit: maxBody, run: deleteInputs},
	{verb: "GET", path: "/node/policy", registered: false, failure: broken, limit: maxBody, run: getPolicy},
	{verb: "POST", path: "/node/policy", registered: false, failure: broken, limit: maxBody, run: putPolicy},
	{verb: "PUT", path: "/node/policy", registered: false, failure: broken, limit: maxBody, run: putPolicy},
	{verb: "PATCH", path: "/node/policy", registered: false, failure: broken, limit: maxBody, run: patchPolicy},
	{verb: "DELETE", path: "/node/policy", registered: false, failure: broken, limit: maxBody, run: deletePolicy},

	{verb: "GET", path: "/attribute", registered: true, failure: broken, limit: maxBody, run: listAttributes},
	{verb: "POST", path: "/attribute", registered: true, failure: broken, limit: maxBody, run: postAttribute},
	{verb: "GET", path: "/attribute/{id}", registered: true, failure: broken, limit: maxBody, run: getAttribute},
	{verb: "POST", path: "/attribute/{id}", registered: true, failure: broken, limit: maxBody, run: postWithID},
	{verb: "PUT", path: "/attribute/{id}", registered: true, failure: broken, limit: maxBody, run: putAttribute},
	{verb: "PATCH", path: "/attribute/{id}", registered: true, failure: broken, limit: maxBody, run: patchAttribute},
	{verb: "DELETE", path: "/attribute/{id}", registered: true, failure: broken, limit: maxBody, run: deleteAttribute},

	{verb: "GET", path: "/service", registered: true, failure: broken, limit: maxBody, run: services},
	{verb: "GET", path: "/service/config", registered: true, failure: broken, limit: maxBody, run: serviceConfigs},
	{verb: "POST", path: "/service/config", registered: true, failure: broken, limit: maxBody, run: configureService},
	{verb: "GET", path: "/service/configstate", registered: true, failure: broken, limit: maxBody, run: serviceStates},
	{
		verb:       "POST",
		path:       "/service/configstate",
		registered: true,
		failure:    broken,
		limit:      maxBody,
		run:        setServiceStates,
	},
	{verb: "GET", path: "/service/policy", registered: true, failure: broken, limit: maxBody, run: policies},

	{verb: "GET", path: "/agreement", registered: false, failure: broken, limit: maxBody, run: agreements},
	{verb: "GET", path: "/agreement/{id}", registered: false, failure: broken, limit: maxBody, run: agreement},
	{verb: "DELETE", path: "/agreement/{id}", registered: false, failure: broken, limit: maxBody, run: cancelAgreement},

	{verb: "GET", path: "/trust", registered: false, failure: broken, limit: maxFile, run: trusted},
	{verb: "GET", path: "/trust/{filename}", registered: false, failure: broken, limit: maxFile, run: readTrusted},
	{verb: "PUT", path: "/trust/{filename}", registered: false, failure: broken, limit: maxFile, run: writeTrusted},
	{verb: "DELETE", path: "/trust/{filename}", registered: false, failure: broken, limit: maxFile, run: removeTrusted},
	{verb: "GET", path: "/publickey", registered: false, failure: broken, limit: maxFile, run: trusted},
	{verb: "GET", path: "/publickey/{filename}", registered: false, failure: broken, limit: maxFile, run: readTrusted},
	{verb: "PUT", path: "/publickey/{filename}", registered: false, failure: broken, limit: maxFile, run: writeTrusted},
	{
		verb:       "DELETE",
		path:       "/publickey/{filename}",
		registered: false,
		failure:    broken,
		limit:      maxFile,
		run:        removeTrusted,
	},

	{verb: "GET", path: "/eventlog", registered: false, failure: broken, limit: maxBody, run: newEvents},
	{verb: "DELETE", path: "/eventlog", registered: false, failure: broken, limit: maxBody, run: deleteEvents},
	{verb: "GET", path: "/eventlog/all", registered: false, failure: broken, limit: maxBody, run: allEvents},
	{verb: "GET", path: "/eventlog/surface", registered: false, failure: broken, limit: maxBody, run: surfacedErrors},
	{verb: "DELETE", path: "/eventlog/prune", registered: false, failure: broken, limit: maxBody, run: pruneEvents},
}
