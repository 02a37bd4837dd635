package ctl

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// record is a struct from a response of the APIs of Supervisor and Supvisors, whose commands print members as Python
// does. The results of ops methods have types; see fetch.
type record rpc.Map

// value returns a field, or nil if the field is missing.
func (r record) value(key string) any {
	v, _ := rpc.Map(r).Get(key)
	return v
}

// text returns a field, formatted as Python's str() does. A missing field yields "None", not "".
func (r record) text(key string) string { return pyStr(r.value(key)) }

// texts returns several fields, formatted as Python's str() does.
func (r record) texts(keys ...string) []string {
	all := make([]string, len(keys))
	for i, key := range keys {
		all[i] = r.text(key)
	}
	return all
}

// number returns an integer field, or 0 if the field is missing or has another type.
func (r record) number(key string) int {
	n, _ := r.value(key).(int)
	return n
}

// float returns a numeric field as a float64, or 0 if the field is missing or has another type.
func (r record) float(key string) float64 {
	switch v := r.value(key).(type) {
	case int:
		return float64(v)
	case int64: // A 32-bit build decodes large integers as this type.
		return float64(v)
	case float64:
		return v
	}
	return 0
}

// boolean returns a boolean field, or false if the field is missing or has another type.
func (r record) boolean(key string) bool {
	b, _ := r.value(key).(bool)
	return b
}

// namespec returns the short name of the process that a record from Supervisor's API describes.
func (r record) namespec() string { return shortName(r.text("group"), r.text("name")) }

// clusterName returns the short name of the process that a record from the Supvisors API describes.
func (r record) clusterName() string {
	return shortName(r.text("application_name"), r.text("process_name"))
}

// shortName returns "group:name", or only the name if it equals the group, as Supervisor prints it.
func shortName(group, name string) string {
	return process.Namespec{Group: group, Process: name}.String()
}

// callRecord calls an RPC method that returns a struct.
func (c *control) callRecord(ctx context.Context, method string, args ...any) (record, error) {
	var v any
	if err := c.call(ctx, method, &v, args...); err != nil {
		return nil, err
	}
	m, ok := v.(rpc.Map)
	if !ok {
		return nil, fmt.Errorf("unexpected result of %s: %s", method, pyRepr(v))
	}
	return record(m), nil
}

// callRecords calls an RPC method that returns an array of structs.
func (c *control) callRecords(ctx context.Context, method string, args ...any) ([]record, error) {
	var v any
	if err := c.call(ctx, method, &v, args...); err != nil {
		return nil, err
	}
	values, ok := v.([]any)
	list := make([]record, 0, len(values))
	for _, value := range values {
		m, isMap := value.(rpc.Map)
		ok = ok && isMap
		list = append(list, record(m))
	}
	if !ok {
		return nil, fmt.Errorf("unexpected result of %s: %s", method, pyRepr(v))
	}
	return list, nil
}

// strings returns the elements of an array field as strings.
func (r record) strings(key string) (texts []string) {
	values, _ := r.value(key).([]any)
	for _, v := range values {
		texts = append(texts, pyStr(v))
	}
	return texts
}
