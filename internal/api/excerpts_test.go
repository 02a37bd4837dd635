package api

import (
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

func TestClientReadsOnlyMembersThatAreSent(t *testing.T) {
	for read, sent := range map[reflect.Type]reflect.Type{
		reflect.TypeFor[ops.HistoryRecord](): reflect.TypeFor[history.Record](),
		reflect.TypeFor[ops.CrashReport]():   reflect.TypeFor[crash.Report](),
		reflect.TypeFor[ops.LogLine]():       reflect.TypeFor[output.Line](),
		reflect.TypeFor[ops.Endpoint]():      reflect.TypeFor[discovery.Endpoint](),
	} {
		kinds := map[string]reflect.Kind{}
		for _, f := range rpc.Fields(sent) {
			kinds[f.Name] = f.Type.Kind()
		}
		for _, f := range rpc.Fields(read) {
			if kinds[f.Name] != f.Type.Kind() {
				t.Errorf("%v reads %s as a %v, but %v has no such member", read, f.Name, f.Type.Kind(), sent)
			}
		}
	}
}
