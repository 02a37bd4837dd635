package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// record is a struct that a server sent. Only the members that a command needs are looked at, so that servers may add others.
type record rpc.Map

// value returns a member, nil when there is none.
func (r record) value(key string) any {
	v, _ := rpc.Map(r).Get(key)
	return v
}

// text returns a member as Python prints it.
func (r record) text(key string) string { return pyStr(r.value(key)) }

// texts returns several members as Python prints them.
func (r record) texts(keys ...string) []string {
	all := make([]string, len(keys))
	for i, key := range keys {
		all[i] = r.text(key)
	}
	return all
}

// number returns an integer member, 0 when it is none.
func (r record) number(key string) int {
	n, _ := r.value(key).(int)
	return n
}

// seconds returns a moment in seconds since the epoch, 0 when it is none.
func (r record) seconds(key string) float64 {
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

// truth returns a boolean member, false when it is none.
func (r record) truth(key string) bool {
	b, _ := r.value(key).(bool)
	return b
}

// structs returns an array of structs.
func (r record) structs(key string) (list []record) {
	values, _ := r.value(key).([]any)
	for _, value := range values {
		if m, ok := value.(rpc.Map); ok {
			list = append(list, record(m))
		}
	}
	return list
}

// namespec returns the short name of a process of Supervisor's interface.
func (r record) namespec() string { return shortName(r.text("group"), r.text("name")) }

// clusterName returns the short name of a process of Supvisors' interface.
func (r record) clusterName() string {
	return shortName(r.text("application_name"), r.text("process_name"))
}

// shortName returns how Supervisor names a process to the user.
func shortName(group, name string) string {
	return process.Namespec{Group: group, Process: name}.String()
}

// record calls a method that returns a struct.
func (c *control) record(ctx context.Context, method string, args ...any) (record, error) {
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

// records calls a method that returns an array of structs.
func (c *control) records(ctx context.Context, method string, args ...any) ([]record, error) {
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

// part returns a member that is a struct, nil when it is none.
func (r record) part(key string) record {
	m, _ := r.value(key).(rpc.Map)
	return record(m)
}

// strings returns the texts of an array.
func (r record) strings(key string) (texts []string) {
	values, _ := r.value(key).([]any)
	for _, v := range values {
		texts = append(texts, pyStr(v))
	}
	return texts
}

// list returns the texts of an array with commas between them, "" when there is none.
func (r record) list(key string) string { return strings.Join(r.strings(key), ", ") }
