package node

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// reportWithStoppedProcesses returns a report with 100 processes, of which one runs.
func reportWithStoppedProcesses() cluster.Report {
	report := cluster.Report{Modes: cluster.Modes{Term: 3, Left: []string{"n2"}}}
	for i := range 100 {
		group := fmt.Sprint("app", i/10)
		report.Processes = append(report.Processes, cluster.ProcessInfo{
			Group: group, Name: fmt.Sprint("p", i%10), Program: group, Index: i % 10, Now: 1_700_000_000.123,
		})
	}
	report.Processes[42].State = process.Running
	report.Processes[77].Program = ""
	return report
}

func TestPackedReport(t *testing.T) {
	report := reportWithStoppedProcesses()
	packed, _ := encodeReport(report)
	plain, _ := json.Marshal(report)
	for name, data := range map[string][]byte{"packed": packed, "of release 0.4": plain} {
		if got, err := decodeReport(data); err != nil || !reflect.DeepEqual(got, report) {
			t.Errorf("the report %s is decoded as %+v, %v", name, got, err)
		}
	}
	if len(packed) > len(plain)/3 {
		t.Errorf("the packed report has %d of %d bytes", len(packed), len(plain))
	}
}

func TestLegacyTranslator(t *testing.T) {
	report := reportWithStoppedProcesses()
	packed, _ := encodeReport(report)
	plain, _ := json.Marshal(report)
	translator := newLegacyTranslator()
	if got, err := translator.TranslateSnapshot(packed); err != nil || string(got) != string(plain) {
		t.Fatalf("the snapshot is %s, %v", got, err)
	}
	for _, tt := range []struct{ entry, want string }{
		{
			entry: `{"change":{"left":[{"count":1,"added":["n3"]}]}}`,
			want:  `{"modes":{"state":0,"term":3,"left":["n2","n3"]}}`,
		},
		{entry: `{"locks":["shop"]}`, want: `{"locks":["shop"]}`},
		{
			entry: `{"change":{"status":{"term":4},"left":[{"from":1,"count":1}]}}`,
			want:  `{"modes":{"state":0,"term":4,"left":["n3"]}}`,
		},
	} {
		if got, err := translator.TranslateEntry(json.RawMessage(tt.entry)); err != nil || string(got) != tt.want {
			t.Errorf("%s is translated to %s, %v; want %s", tt.entry, got, err, tt.want)
		}
	}
}
