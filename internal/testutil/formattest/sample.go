package formattest

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Sample returns the indented JSON of a T in which every field is filled. A value depends only on the JSON name of its
// field, so renaming or reordering Go fields changes no value.
func Sample[T any]() ([]byte, error) {
	value := new(T)
	fill(reflect.ValueOf(value).Elem(), "value", nil)
	data, err := json.MarshalIndent(value, "", "\t")
	return append(data, '\n'), err
}

// fill gives v a value other than zero that is derived from name. The enclosing types are in outer, which ends the
// recursion for a type that contains itself.
func fill(v reflect.Value, name string, outer []reflect.Type) {
	if slices.Contains(outer, v.Type()) {
		return
	}
	outer = append(outer, v.Type())
	number := int(crc32.ChecksumIEEE([]byte(name))%100) + 1
	if v.CanInterface() {
		switch target := v.Addr().Interface().(type) {
		case *time.Time:
			*target = time.Date(2026, time.January, number, 1, 2, 3, 456789, time.UTC)
			return
		case *netip.AddrPort:
			*target = netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), uint16(number))
			return
		case *json.RawMessage:
			*target = fmt.Appendf(nil, "%q", name)
			return
		case *any:
			*target = name
			return
		case encoding.TextMarshaler:
			number = 1 // An enumeration has names only for its first few numbers.
		}
	}
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(int64(number))
	case v.CanUint():
		v.SetUint(uint64(number))
	case v.CanFloat():
		v.SetFloat(float64(number) + 0.5)
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(name)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), name, outer)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), name, outer)
	case kind == reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), fmt.Sprint(name, i), outer)
		}
	case kind == reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		element := reflect.New(v.Type().Elem()).Elem()
		fill(key, "key", outer)
		fill(element, name, outer)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, element)
	case kind == reflect.Struct:
		for field, value := range v.Fields() {
			tag, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if tag != "-" && (field.IsExported() || field.Anonymous && value.Kind() == reflect.Struct) {
				fill(value, cmp.Or(tag, field.Name), outer)
			}
		}
	}
}
