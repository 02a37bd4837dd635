package mcp

import (
	"io"
	"strings"
	"testing"
)

func TestMCPSendsNoResponseToCancelledCall(t *testing.T) {
	var out strings.Builder
	const (
		call       = `{"method":"tools/call","params":{"name":"status","arguments":{}},"jsonrpc":"2.0","id":1}`
		cancelCall = `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`
	)
	stream := newStream(strings.NewReader(call+"\n"+cancelCall), &out)
	if _, err := io.ReadAll(stream); err != nil {
		t.Fatal(err)
	}
	const cancelled, other = `{"jsonrpc":"2.0","id":1,"result":{}}`, `{"jsonrpc":"2.0","id":"1","result":{}}`
	io.WriteString(stream, cancelled)
	io.WriteString(stream, other)
	if out.String() != other || len(stream.cancelled) != 0 {
		t.Errorf("got %s with %d requests in progress, want %s and none", &out, len(stream.cancelled), other)
	}
}
