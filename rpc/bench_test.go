package rpc

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

// processInfo is one element of the result of getAllProcessInfo.
type processInfo struct {
	Name          string `xmlrpc:"name"`
	Group         string `xmlrpc:"group"`
	Start         int    `xmlrpc:"start"`
	Stop          int    `xmlrpc:"stop"`
	Now           int    `xmlrpc:"now"`
	State         int    `xmlrpc:"state"`
	StateName     string `xmlrpc:"statename"`
	SpawnErr      string `xmlrpc:"spawnerr"`
	ExitStatus    int    `xmlrpc:"exitstatus"`
	LogFile       string `xmlrpc:"logfile"`
	StdoutLogFile string `xmlrpc:"stdout_logfile"`
	StderrLogFile string `xmlrpc:"stderr_logfile"`
	PID           int    `xmlrpc:"pid"`
	Description   string `xmlrpc:"description"`
}

func processInfos(n int) []processInfo {
	infos := make([]processInfo, n)
	for i := range infos {
		name := fmt.Sprintf("worker_%04d", i)
		infos[i] = processInfo{
			Name: name, Group: "workers", Start: 1700000000 + i, Now: 1700003600, State: 20, StateName: "RUNNING",
			LogFile:       "/var/log/supervisor/" + name + "-stdout.log",
			StdoutLogFile: "/var/log/supervisor/" + name + "-stdout.log",
			StderrLogFile: "/var/log/supervisor/" + name + "-stderr.log",
			PID:           4000 + i, Description: fmt.Sprintf("pid %d, uptime 1:00:00", 4000+i),
		}
	}
	return infos
}

// BenchmarkEncode encodes a getAllProcessInfo response with 1,000 processes, both from structs and from Maps.
func BenchmarkEncode(b *testing.B) {
	infos := processInfos(1000)
	reply, err := EncodeReply(infos)
	if err != nil {
		b.Fatal(err)
	}
	generic, err := DecodeReply(reply)
	if err != nil {
		b.Fatal(err)
	}
	encode := func(name string, value any) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(reply)))
			b.ReportAllocs()
			var room []byte
			for b.Loop() {
				if room, err = AppendReply(room[:0], value); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	encode("structs", infos)
	encode("maps", generic)
}

// BenchmarkDecode decodes a getAllProcessInfo response with 1,000 processes, both into any and into structs. It
// also decodes a getProcessInfo response.
func BenchmarkDecode(b *testing.B) {
	decode := func(name string, value, out any) {
		reply, err := EncodeReply(value)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(reply)))
			b.ReportAllocs()
			for b.Loop() {
				if err := decodeInto(out, reply); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	infos := processInfos(1000)
	decode("any", infos, new(any))
	decode("structs", infos, new([]processInfo))
	decode("struct", infos[0], new(processInfo))
}

// BenchmarkHandler measures a small call and a call for 1,000 processes over a reused connection.
func BenchmarkHandler(b *testing.B) {
	table, err := NewTable(
		Method{
			Name:   "test.getPID",
			Result: Result{Kind: Int},
			Fn:     func(context.Context, Args) (any, error) { return 4711, nil },
		},
		Method{
			Name:   "test.infos",
			Result: Result{Kind: Array},
			Fn:     func(context.Context, Args) (any, error) { return processInfos(1000), nil },
		},
	)
	if err != nil {
		b.Fatal(err)
	}
	server := httptest.NewServer(&Handler{Table: table})
	b.Cleanup(server.Close)
	for _, method := range []string{"test.getPID", "test.infos"} {
		call, err := EncodeCall(method)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(method, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				response, err := http.Post(server.URL, "text/xml", bytes.NewReader(call))
				if err != nil {
					b.Fatal(err)
				}
				if _, err := io.Copy(io.Discard, response.Body); err != nil {
					b.Fatal(err)
				}
				response.Body.Close()
			}
		})
	}
}
