package clustertest

import (
	"reflect"
	"time"
)

// A census counts the entries of all slices and maps that a value refers to. It uses reflection, so that it also covers
// the fields that are added later.
type census struct {
	// isExempt reports whether an entry of a field is left out, with all that it refers to. A slice has no valid key.
	isExempt func(field string, key, value reflect.Value) bool
	// sizes holds the number of entries by field, such as "cluster.Core.facts".
	sizes   map[string]int
	visited map[reference]bool
}

type reference struct {
	to      reflect.Type
	address uintptr
}

func measureSizes(root any, isExempt func(field string, key, value reflect.Value) bool) map[string]int {
	c := census{isExempt: isExempt, sizes: map[string]int{}, visited: map[reference]bool{}}
	c.walk("", reflect.ValueOf(root))
	return c.sizes
}

func (c *census) walk(field string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if ref := (reference{to: v.Type(), address: v.Pointer()}); !c.visited[ref] {
			c.visited[ref] = true
			c.walk(field, v.Elem())
		}
	case reflect.Interface:
		c.walk(field, v.Elem())
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			return // Its time zone is loaded on first use.
		}
		for i := range v.NumField() {
			if f := v.Field(i); !f.IsZero() {
				c.walk(v.Type().String()+"."+v.Type().Field(i).Name, f)
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			c.count(field, reflect.Value{}, v.Index(i))
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			c.count(field, entry.Key(), entry.Value())
		}
	}
}

func (c *census) count(field string, key, value reflect.Value) {
	if !c.isExempt(field, key, value) {
		c.sizes[field]++
		c.walk(field+"[]", key)
		c.walk(field+"[]", value)
	}
}
