package agent

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// AttributeType is the kind of an [Attribute]. It determines which mappings are valid.
type AttributeType int

// These are the attribute types of Open Horizon.
const (
	UserInput AttributeType = iota
	Location
	Architecture
	Compute
	HA
	Property
	CounterPartyProperty
	Metering
	AgreementProtocol
	HTTPSBasicAuth
	DockerRegistryAuth
)

// typeSpec describes the valid mappings of one attribute type.
type typeSpec struct {
	name      string
	freeForm  bool // freeForm allows any mappings, not only those in fields.
	patchable bool
	fields    []field
	// secret names the mapping that holds a password, or a list of objects with a secret "token".
	secret string
}

type field struct {
	name     string
	required bool
	isValid  func(any) bool
	expected string // expected describes the valid values in error messages.
}

var attributeTypes = [...]typeSpec{
	UserInput: {name: "UserInputAttributes", freeForm: true, patchable: true},
	Architecture: {
		name:   "ArchitectureAttributes",
		fields: []field{{name: "architecture", required: true, isValid: isString, expected: "a text"}},
	},
	Location: {
		name: "LocationAttributes",
		fields: []field{
			{name: "lat", required: true, isValid: isWithin(-90, 90), expected: "a number from -90 to 90"},
			{name: "lon", required: true, isValid: isWithin(-180, 180), expected: "a number from -180 to 180"},
			{
				name:     "location_accuracy_km",
				required: false,
				isValid:  isWithin(0, math.MaxFloat64),
				expected: "a number of 0 or more",
			},
			{name: "use_gps", required: false, isValid: isBool, expected: "true or false"},
		},
	},
	Compute: {
		name: "ComputeAttributes",
		fields: []field{
			{name: "cpus", required: true, isValid: isCount, expected: "a whole number of 0 or more"},
			{name: "ram", required: true, isValid: isCount, expected: "a whole number of 0 or more"},
		},
	},
	HA: {
		name:   "HAAttributes",
		fields: []field{{name: "partnerID", required: true, isValid: isStringList, expected: "a list of strings"}},
	},
	Property: {name: "PropertyAttributes", freeForm: true},
	CounterPartyProperty: {
		name:   "CounterPartyPropertyAttributes",
		fields: []field{{name: "expression", required: true, isValid: isObject, expected: "an object"}},
	},
	Metering: {
		name: "MeteringAttributes",
		fields: []field{
			{name: "tokens", required: false, isValid: isCount, expected: "a whole number of 0 or more"},
			{name: "perTimeUnit", required: false, isValid: isString, expected: "a text"},
			{name: "notificationInterval", required: false, isValid: isCount, expected: "a whole number of 0 or more"},
		},
	},
	AgreementProtocol: {
		name: "AgreementProtocolAttributes",
		fields: []field{{
			name:     "protocols",
			required: true,
			isValid:  isProtocols,
			expected: "a list of protocols, of which only Basic is supported",
		}},
	},
	HTTPSBasicAuth: {
		name:      "HTTPSBasicAuthAttributes",
		patchable: true,
		secret:    "password",
		fields: []field{
			{name: "url", required: true, isValid: isString, expected: "a text"},
			{name: "username", required: true, isValid: isString, expected: "a text"},
			{name: "password", required: true, isValid: isString, expected: "a text"},
		},
	},
	DockerRegistryAuth: {
		name:      "DockerRegistryAuthAttributes",
		patchable: true,
		secret:    "auths",
		fields: []field{
			{
				name:     "auths",
				required: true,
				isValid:  isAuths,
				expected: "a list of objects with registry, token and optionally username",
			},
		},
	},
}

// String returns the type's name in the API, such as "UserInputAttributes".
func (t AttributeType) String() string {
	if t < 0 || int(t) >= len(attributeTypes) {
		return "AttributeType(" + strconv.Itoa(int(t)) + ")"
	}
	return attributeTypes[t].name
}

// ParseAttributeType returns the type with the given API name. It is the inverse of [AttributeType.String].
func ParseAttributeType(name string) (AttributeType, error) {
	i := slices.IndexFunc(attributeTypes[:], func(t typeSpec) bool { return t.name == name })
	if i < 0 {
		return 0, fmt.Errorf("unknown attribute type %.80q", name)
	}
	return AttributeType(i), nil
}

// MarshalText encodes the type as its API name.
func (t AttributeType) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText decodes a type from its API name.
func (t *AttributeType) UnmarshalText(text []byte) (err error) {
	*t, err = ParseAttributeType(string(text))
	return err
}

// checkMappings validates an attribute's mappings against its type, and fills in defaults.
func (c *call) checkMappings(a *Attribute) error {
	t := &attributeTypes[a.Type]
	for _, key := range slices.Sorted(maps.Keys(a.Mappings)) {
		if err := checkKey(key); err != nil {
			return err
		}
		value := a.Mappings[key]
		if isMasked(t, key, value) {
			return &BadInput{Input: mappingPath(key), Text: "the value is masked; send the real value"}
		}
		if t.freeForm {
			continue
		}
		i := slices.IndexFunc(t.fields, func(f field) bool { return f.name == key })
		if i < 0 {
			return &BadInput{Input: mappingPath(key), Text: t.name + " has no such mapping"}
		}
		if !t.fields[i].isValid(value) {
			return &BadInput{Input: mappingPath(key), Text: key + " must be " + t.fields[i].expected}
		}
	}
	for _, f := range t.fields {
		if _, given := a.Mappings[f.name]; f.required && !given {
			return &BadInput{Input: mappingPath(f.name), Text: f.name + " is needed: " + f.expected}
		}
	}
	switch a.Type {
	case UserInput:
		if err := c.checkInputs(a.Mappings); err != nil {
			return err
		}
	case DockerRegistryAuth:
		a.Mappings = withDefaultUsers(a.Mappings)
	}
	return checkSize(a)
}

// maxKeyShown limits how many bytes of a mapping key an error message quotes.
const maxKeyShown = 100

// mappingPath returns the field path by which an error message refers to a mapping.
func mappingPath(key string) string { return "mappings." + key[:min(len(key), maxKeyShown)] }

func checkKey(key string) error {
	if key == "" {
		return &BadInput{Input: mappingPath(key), Text: "a mapping needs a name"}
	}
	return checkName(mappingPath(key), key)
}

// withDefaultUsers returns the mappings of a DockerRegistryAuth attribute with each missing user name set to
// "token".
func withDefaultUsers(m Mappings) Mappings {
	auths := []any{}
	for _, item := range m["auths"].([]any) {
		auth := maps.Clone(item.(map[string]any))
		if auth["username"] == nil || auth["username"] == "" {
			auth["username"] = "token"
		}
		auths = append(auths, auth)
	}
	return Mappings{"auths": auths}
}

func isString(v any) bool {
	_, ok := v.(string)
	return ok
}

func isBool(v any) bool {
	_, ok := v.(bool)
	return ok
}

func isObject(v any) bool {
	_, ok := v.(map[string]any)
	return ok
}

func isStringList(v any) bool {
	list, ok := v.([]any)
	return ok && !slices.ContainsFunc(list, func(v any) bool { return !isString(v) })
}

// asFloat converts a json.Number to a float64. It returns false for other types and for values out of range.
func asFloat(v any) (float64, bool) {
	n, ok := v.(json.Number)
	if !ok {
		return 0, false
	}
	x, err := n.Float64()
	return x, err == nil
}

func isWithin(from, to float64) func(any) bool {
	return func(v any) bool {
		x, ok := asFloat(v)
		return ok && x >= from && x <= to
	}
}

func isCount(v any) bool {
	n, ok := v.(json.Number)
	if !ok {
		return false
	}
	_, err := strconv.ParseUint(n.String(), 10, 63)
	return err == nil
}

// isProtocols reports whether v is a list of the Basic protocol. As in Open Horizon, an entry is either the
// name or an object with the name as its only key.
func isProtocols(v any) bool {
	list, ok := v.([]any)
	for _, item := range list {
		object, isObject := item.(map[string]any)
		_, basic := object["Basic"]
		ok = ok && (item == "Basic" || isObject && basic && len(object) == 1)
	}
	return ok
}

func isAuths(v any) bool {
	list, ok := v.([]any)
	for _, item := range list {
		auth, isObject := item.(map[string]any)
		ok = ok && isObject && isString(auth["registry"]) && isString(auth["token"]) &&
			(auth["username"] == nil || isString(auth["username"]))
		for key := range auth {
			ok = ok && slices.Contains([]string{"registry", "token", "username"}, key)
		}
	}
	return ok
}

// maskMappings returns a copy of m for display. Passwords are always masked, and other secrets depend on the
// client's clearance.
func maskMappings(kind AttributeType, m Mappings, c clearance) Mappings {
	view := Mappings{}
	for key, value := range m {
		switch t := &attributeTypes[kind]; {
		case t.secret == key && kind == DockerRegistryAuth:
			value = maskTokens(value)
		case t.secret == key, t.freeForm && c.hidesProperty(key), kind == UserInput && c.hidesVariable(key):
			value = masked
		}
		view[key] = value
	}
	return view
}

func maskTokens(auths any) []any {
	view := []any{}
	list, _ := auths.([]any)
	for _, item := range list {
		auth, _ := item.(map[string]any)
		auth = maps.Clone(auth)
		auth["token"] = masked
		view = append(view, auth)
	}
	return view
}

// isMasked reports whether a client has sent back the mask in place of a secret. Storing it would overwrite the
// real secret.
func isMasked(t *typeSpec, key string, value any) bool {
	if list, ok := value.([]any); ok && t.secret == key {
		return slices.ContainsFunc(list, func(item any) bool {
			auth, _ := item.(map[string]any)
			return auth["token"] == masked
		})
	}
	return value == masked && (t.secret == key || t.freeForm && secret.IsSuspectName(key))
}
