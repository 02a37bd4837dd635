package logjson

import (
	"bytes"
	"encoding/json/jsontext"
	"strconv"
)

// Line has the members of the object in their order.
type Line struct {
	Time, Node, Name, Stream string
	PID                      int
	Text                     string
}

// A Decoder decodes a series of lines. The zero value is ready to use.
type Decoder struct {
	// previous supplies the strings that the next line repeats, which saves their allocation.
	previous Line
	// head is the previous line up to its text, or empty. Lines from one chunk of output have the same head.
	head     []byte
	unquoted []byte
	// rest is the part of the current line that has not been read.
	rest []byte
}

// Decode returns the same values as encoding/json, or else false. It accepts only an object with exactly the members
// of Line, with at most a space after each colon and comma, and at most a newline at the end. The caller must pass all
// other lines to encoding/json, because they may be valid too.
func (d *Decoder) Decode(data []byte) (line Line, ok bool) {
	d.rest, ok = bytes.CutSuffix(bytes.TrimSuffix(data, []byte("\n")), []byte("}"))
	ok = ok && d.readHead() && d.unquote(&d.previous.Text, d.rest)
	return d.previous, ok
}

// readHead reads all that precedes the value of the member text.
func (d *Decoder) readHead() bool {
	if len(d.head) > 0 && bytes.HasPrefix(d.rest, d.head) {
		d.rest = d.rest[len(d.head):]
		return true
	}
	whole, l := d.rest, &d.previous
	d.head = d.head[:0]
	ok := d.skip(`{"time":`) && d.readString(&l.Time) &&
		d.skip(`"node":`) && d.readString(&l.Node) &&
		d.skip(`"name":`) && d.readString(&l.Name) &&
		d.skip(`"stream":`) && d.readString(&l.Stream) &&
		d.skip(`"pid":`) && d.readNumber(&l.PID) &&
		d.skip(`"text":`)
	if ok {
		d.head = append(d.head, whole[:len(whole)-len(d.rest)]...)
	}
	return ok
}

// skip reads a token, and the space that may follow it.
func (d *Decoder) skip(token string) bool {
	if len(d.rest) <= len(token) || string(d.rest[:len(token)]) != token {
		return false
	}
	d.rest = d.rest[len(token):]
	if d.rest[0] == ' ' {
		d.rest = d.rest[1:]
	}
	return true
}

// readValue reads up to and including the next comma. If that comma is inside a string, the value is not valid JSON.
func (d *Decoder) readValue() (value []byte, ok bool) {
	end := bytes.IndexByte(d.rest, ',')
	if end <= 0 {
		return nil, false
	}
	value, d.rest = d.rest[:end], d.rest[end:]
	return value, d.skip(",")
}

func (d *Decoder) readString(into *string) bool {
	value, ok := d.readValue()
	return ok && d.unquote(into, value)
}

func (d *Decoder) readNumber(into *int) bool {
	value, ok := d.readValue()
	// Unlike JSON, Atoi accepts a plus sign and leading zeros.
	if !ok || len(value) > 1 && value[0] < '1' {
		return false
	}
	var err error
	*into, err = strconv.Atoi(string(value))
	return err == nil
}

func (d *Decoder) unquote(into *string, value []byte) bool {
	var err error
	d.unquoted, err = jsontext.AppendUnquote(d.unquoted[:0], value)
	if *into != string(d.unquoted) {
		*into = string(d.unquoted)
	}
	return err == nil
}
