package rest

import (
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// route maps one HTTP method and path to an RPC method.
type route struct {
	verb    string
	path    string // path is a template in which segments in braces are parameters.
	method  *rpc.Method
	sources []source // sources has one entry for each parameter of the RPC method.
	body    bodyKind
	id      string // id is the OpenAPI operation ID, named as in Supvisors' gateway.
	hidden  bool   // hidden omits the route from the API documents.
}

// source describes where in a request the value of an RPC parameter comes from.
type source struct {
	from  sourceKind
	name  string // name is the name of the path parameter or field.
	value any    // value is used if from is fixedValue.
}

type sourceKind int

const (
	defaultValue sourceKind = iota // The parameter has its default value.
	inPath                         // The parameter is a path segment.
	inField                        // The parameter is a field of the query or the body.
	inBody                         // The parameter is the whole request body.
	inMembers                      // The parameter is a struct whose members are fields.
	fixedValue                     // The route supplies a constant value.
)

// bodyKind selects how a route parses the request body.
type bodyKind int

const (
	fieldsBody bodyKind = iota // The body is a JSON object or a form with named fields.
	textBody
	jsonBody
)

// variant describes how a route differs from the default route of its RPC method.
type variant struct {
	name   string         // name replaces the method name in the path, unless it is empty.
	fixed  map[string]any // fixed holds the parameters that have a constant value.
	path   []string       // path lists the optional parameters that become path segments.
	rename map[string]string
	body   string // body names the parameter that receives the whole request body.
	kind   bodyKind
	hidden bool
	acts   bool // acts selects POST for a method that leaves its authorization to the methods that it calls.
	// idSuffix distinguishes the operationId of the route from that of another route with the same name.
	idSuffix string
}

// variants lists, by RPC method name, the routes that cannot be derived from the method table. Most exist for
// compatibility with Supvisors' gateway. Some take a text body, because the text is too long or too private for
// a path.
var variants = map[string][]variant{
	"system.multicall": {{body: "calls", kind: jsonBody}},
	// ops.on uses POST, because the method that it forwards may change state.
	"ops.on":                         {{body: "params", kind: jsonBody, hidden: true}},
	"ops.start":                      {{acts: true}},
	"ops.stop":                       {{acts: true}},
	"ops.restart":                    {{acts: true}},
	"ops.start_application":          {{acts: true}},
	"ops.secret_import":              {{body: "text", kind: textBody}},
	"ops.secret_set":                 {{body: "value", kind: textBody}},
	"supervisor.sendProcessStdin":    {{}, {body: "chars", kind: textBody, hidden: true}},
	"supervisor.sendRemoteCommEvent": {{}, {body: "data", kind: textBody, hidden: true}},
	"supvisors.end_sync": {
		{},
		{path: []string{"master"}, rename: map[string]string{"master": "identifier"}, idSuffix: "_identifier"},
	},

	// Supvisors' gateway requires these parameters, although the methods do not.
	"supvisors.get_instance_state_modes":   {{path: []string{"identifier"}}},
	"supvisors.get_all_inner_process_info": {{path: []string{"identifier"}}},
	"supvisors.get_inner_process_info":     {{path: []string{"identifier", "namespec"}}},

	"supvisors.update_numprocs": {{}, {name: "lazy_update_numprocs", fixed: map[string]any{"lazy": true}}},
	"supvisors.enable_host_statistics": {
		{fixed: map[string]any{"enable_host": true}},
		{name: "disable_host_statistics", fixed: map[string]any{"enable_host": false}},
	},
	"supvisors.enable_process_statistics": {
		{fixed: map[string]any{"enable_process": true}},
		{name: "disable_process_statistics", fixed: map[string]any{"enable_process": false}},
	},
	"supvisors.change_log_level":         {{rename: map[string]string{"level_param": "log_level"}}},
	"supvisors.update_collecting_period": {{rename: map[string]string{"collecting_period": "period"}}},
}

// queryFields lists the parameters that come from the query or the body, and never from the path.
var queryFields = []string{"wait", "extra_args", "path", "n", "version", "text"}

// buildRoutes derives the routes of all RPC methods, sorted by method name. Method aliases get no route.
func buildRoutes(table *rpc.Table) []*route {
	var all []*route
	for _, name := range table.Names() {
		method, _ := table.Lookup(name)
		if method.AliasOf != "" {
			continue
		}
		list, special := variants[name]
		if !special {
			list = []variant{{}}
		}
		for _, v := range list {
			all = append(all, newRoute(method, v))
		}
	}
	return all
}

func newRoute(method *rpc.Method, v variant) *route {
	namespace, name, _ := strings.Cut(method.Name, ".")
	verb := http.MethodGet
	if method.Access != rpc.Read || strings.HasPrefix(name, "test_") || v.kind != fieldsBody || v.acts {
		verb = http.MethodPost
	}
	if namespace == "supvisors" {
		name = strings.TrimPrefix(name, "get_")
	}
	if v.name != "" {
		name = v.name
	}
	r := &route{
		verb:   verb,
		path:   "/" + namespace + "/" + name,
		method: method,
		body:   v.kind,
		hidden: v.hidden,
		id:     strings.ToLower(verb) + "_" + namespace + "_" + name + v.idSuffix,
	}
	for _, p := range method.Params {
		s := source{name: p.Name}
		if other, ok := v.rename[p.Name]; ok {
			s.name = other
		}
		value, isFixed := v.fixed[p.Name]
		switch {
		case isFixed:
			s.from = fixedValue
			s.value = value
		case p.Name == v.body:
			s.from = inBody
		case p.Members != nil:
			s.from = inMembers
		case slices.Contains(queryFields, p.Name):
			s.from = inField
		case !p.Optional || slices.Contains(v.path, p.Name):
			s.from = inPath
			r.path += "/{" + s.name + "}"
		case isStrict(method.Name):
			s.from = inField
		}
		r.sources = append(r.sources, s)
	}
	return r
}

// operationHeader returns the tags, ID and summary of the route, which OpenAPI and Swagger have in common.
func (r *route) operationHeader() rpc.Map {
	namespace, _, _ := strings.Cut(r.method.Name, ".")
	return object("tags", []any{namespace}, "operationId", r.id, "summary", r.method.Doc)
}

// documentedParam is a parameter with its name and location ("path", "query" or "body") in the API documents.
type documentedParam struct {
	*rpc.Param
	name, where string
}

// documentedParams returns the route's path and query parameters.
func (r *route) documentedParams() []documentedParam {
	return slices.DeleteFunc(r.namedParams(), func(p documentedParam) bool { return p.where == "body" })
}

// bodySchema returns the schema of the fields that only a JSON body can hold, or nil if the route has none.
func (r *route) bodySchema() rpc.Map {
	var properties rpc.Map
	for _, p := range r.namedParams() {
		if p.where == "body" {
			schema := object("type", "object", "additionalProperties", true, "description", p.Doc)
			properties = append(properties, rpc.Member{Name: p.name, Value: schema})
		}
	}
	if properties == nil {
		return nil
	}
	return object("type", "object", "properties", properties)
}

// namedParams returns all parameters that have a name in a request.
func (r *route) namedParams() (all []documentedParam) {
	for i, src := range r.sources {
		p := &r.method.Params[i]
		switch src.from {
		case inPath:
			all = append(all, documentedParam{Param: p, name: src.name, where: "path"})
		case inField:
			where := "query"
			if p.Kind == rpc.Struct {
				where = "body"
			}
			all = append(all, documentedParam{Param: p, name: src.name, where: where})
		case inMembers:
			for i := range p.Members {
				all = append(all, documentedParam{Param: &p.Members[i], name: p.Members[i].Name, where: "query"})
			}
		}
	}
	return all
}

// call describes one entry of a system.multicall request. The type name appears in the API documents.
type call struct {
	MethodName string `xmlrpc:"methodName"`
	Params     []any  `xmlrpc:"params,omitempty"`
}

var callType, failureType = reflect.TypeFor[call](), reflect.TypeFor[failure]()
