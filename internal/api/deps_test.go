package api_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rest"
)

func TestTableNamesAForgottenDependency(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(*apitest.Cluster) {})
	optional := []string{"ClusterDeps", "StateDir", "Marks", "TailfLimit", "Level", "Disabilities"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[api.Deps]()) {
		if slices.Contains(optional, field.Name) {
			continue
		}
		deps := d.Deps
		reflect.ValueOf(&deps).Elem().FieldByIndex(field.Index).SetZero()
		if _, err := api.Table(deps); err == nil || !strings.Contains(err.Error(), "api.Deps."+field.Name+" ") {
			t.Errorf("without %s: got %v, want an error that names the field", field.Name, err)
		}
	}
}

// A method that delegates has the role read, but may change state. Browsers and proxies send a GET without being asked.
func TestDelegatingMethodsUsePOST(t *testing.T) {
	table := newCompleteTable(t)
	for _, name := range table.Names() {
		method, _ := table.Lookup(name)
		for _, route := range rest.DescribeRoutes(method) {
			if ops.TraitsOf(name).Delegates && !strings.HasPrefix(route, "POST ") {
				t.Errorf("%s has the route %s", name, route)
			}
		}
	}
}

func TestOnlyAStandaloneDaemonLacksMethods(t *testing.T) {
	member, _ := apitest.NewClusterDaemon(t, func(*apitest.Cluster) {})
	standalone := apitest.NewDaemon(t, "", nil)
	clusterOnly := []string{
		"ops.run_sequence", "ops.getSequenceResult", "ops.start_application", "ops.drain", "ops.undrain", "ops.remove_node",
	}
	for _, name := range newCompleteTable(t).Names() {
		if _, exists := member.Table.Lookup(name); !exists {
			t.Errorf("a node of a cluster lacks %s", name)
		}
		needsCluster := strings.HasPrefix(name, "supvisors.") || slices.Contains(clusterOnly, name)
		if _, exists := standalone.Table.Lookup(name); exists == needsCluster {
			t.Errorf("a standalone daemon has %s: %t, want %t", name, exists, !needsCluster)
		}
	}
}
