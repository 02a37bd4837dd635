package acme

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// world holds an authority, and a Cluster in memory. The lock of the authority guards both.
type world struct {
	fakeAuthority
	t       *testing.T
	began   time.Time
	state   State
	served  []route.Challenge
	reads   int
	orderer *Orderer
	stop    func()
	// refusesRecords fails Store without a change, and hasFullDisk fails it after the change.
	refusesRecords, hasFullDisk bool
}

func inWorld(t *testing.T, test func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, began: time.Now(), stop: func() {}}
		w.state = State{Needs: []Need{{Name: shop, Deploy: 1}}, IsOrderer: true, Authority: "https://one.test/dir"}
		w.statuses, w.chains, w.window = map[string]string{}, map[string]string{}, time.Now().Add(1000*day)
		w.accountURLs = map[string]string{}
		w.isServed = func(name string) bool {
			return slices.ContainsFunc(w.served, func(c route.Challenge) bool { return c.Name == name })
		}
		defer func() { w.stop() }()
		test(t, w)
	})
}

func (w *world) State() State {
	w.Lock()
	defer w.Unlock()
	w.reads++
	return w.state
}

func (w *world) Store(_ context.Context, changes Slots) error {
	w.Lock()
	defer w.Unlock()
	if !w.refusesRecords {
		w.state.Records = withChanges(w.state.Records, changes)
		w.orderer.Refresh()
	}
	if w.refusesRecords || w.hasFullDisk {
		return errors.New("not stored")
	}
	return nil
}

func withChanges(r Records, changes Slots) Records {
	slots := Slots{}
	maps.Copy(slots, r.slots)
	maps.Copy(slots, changes)
	return r.Reload(slots)
}

func (w *world) SyncIngresses(context.Context) {
	w.change(func() { w.served = w.state.Records.Challenges() })
}

func (w *world) change(f func()) {
	w.Lock()
	defer w.Unlock()
	f()
	w.orderer.Refresh()
}

// orderOn ends the current Orderer, and starts one that knows only the slots.
func (w *world) orderOn(node string, peers ...string) {
	w.stop()
	w.state.Self, w.state.Peers = node, peers
	w.state.Records = Records{}.Reload(w.state.Records.slots)
	w.orderer = NewOrderer(w, w, slog.New(slog.DiscardHandler))
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { w.orderer.Run(ctx) })
	w.stop = func() {
		cancel()
		running.Wait()
	}
}

func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// wantOrders checks the times of all orders, in whole units since the beginning.
func (w *world) wantOrders(unit time.Duration, want ...int) {
	w.t.Helper()
	var got []int
	w.change(func() {
		for _, at := range w.orders {
			got = append(got, int(at.Sub(w.began)/unit))
		}
	})
	if !slices.Equal(got, want) {
		w.t.Fatalf("orders after %v times %v, want %v", got, unit, want)
	}
}

func (w *world) wantCondition(want Condition) Status {
	w.t.Helper()
	s := w.State()
	status := s.Status(s.Needs[0], time.Now())
	if status.Condition != want {
		w.t.Fatalf("status = %+v, want condition %d", status, want)
	}
	return status
}

func TestRenewalAfterTwoThirds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for i := range 130 {
			w.orderOn(fmt.Sprint("n", i%3))
			w.pass(day + time.Minute)
			w.wantCondition(Valid)
		}
		w.stop()
		w.wantOrders(day, 0, 60, 120)
		// The library also asks for the renewal information of each new certificate.
		if want := 130*4 + 1 + 3; w.accounts != 1 || w.inquiries != want {
			t.Errorf("%d accounts and %d inquiries, want 1 and %d", w.accounts, w.inquiries, want)
		}
		if terms := w.wantCondition(Valid).Terms; terms != "https://one.test/terms" {
			t.Errorf("terms = %q", terms)
		}
	})
}

func TestAuthorityAsksForEarlyRenewal(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderOn("n1")
		w.pass(7 * time.Hour)
		w.change(func() { w.window = w.began.Add(-day) })
		w.pass(12 * time.Hour)
		w.wantOrders(time.Hour, 0, 12, 18)
	})
}

func TestPausesSurviveChangesOfNode(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderStatus, w.problemType = http.StatusBadRequest, "dns"
		for i := range 110 {
			w.orderOn(fmt.Sprint("n", i%2))
			w.pass(47 * time.Second)
		}
		w.wantOrders(time.Minute, 0, 1, 6, 21, 51, 81)
		if s := w.wantCondition(Missing); s.IsPending || s.Problem != "no certificate: the authority reports (dns): not now" {
			t.Errorf("status = %+v", s)
		}
		w.change(func() { w.state.Needs = []Need{{Name: shop, Deploy: 2}} })
		w.pass(time.Minute)
		w.wantOrders(time.Minute, 0, 1, 6, 21, 51, 81, 86)
	})
}

func TestFailingOrdersBackOff(t *testing.T) {
	for _, isRenewal := range []bool{false, true} {
		inWorld(t, func(t *testing.T, w *world) {
			w.orderOn("n1")
			if isRenewal {
				w.pass(60*day - time.Minute)
			}
			w.stop()
			w.orderStatus, w.problemType = http.StatusBadRequest, "dns"
			if !isRenewal {
				w.state.Records = Records{}
			}
			count := func(d time.Duration) int {
				w.stop()
				w.orders = nil
				w.orderOn("n2")
				w.pass(d)
				w.stop()
				return len(w.orders)
			}
			first, following := count(day+time.Hour), count(2*day)
			least, want := 50, 2
			if isRenewal {
				least, want = 15, 12
			}
			if first < least || following != want {
				t.Errorf("%d orders on the first day and %d on the next two, want at least %d and %d", first, following, least, want)
			}
			if isRenewal {
				count(26 * day)
				if last, expired := count(day), count(3*day); last < 10 || expired != 3 {
					t.Errorf("%d orders on the last day and %d on the next three, want at least 10 and 3", last, expired)
				}
			}
			w.state.Needs = []Need{{Name: shop, Deploy: 2}}
			if got := count(time.Second); got != 1 {
				t.Errorf("%d orders after a deploy, want 1", got)
			}
		})
	}
}

func TestExternalAccountIsNamed(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.needsExternalAccount = true
		w.orderOn("n1")
		w.pass(time.Second)
		if s := w.wantCondition(Missing); !s.NeedsExternalAccount {
			t.Errorf("status = %+v", s)
		}
	})
}

func TestRetryAfter(t *testing.T) {
	for status, header := range map[int]string{429: "7200", 503: "Sat, 01 Jan 2000 02:00:00 GMT"} {
		inWorld(t, func(t *testing.T, w *world) {
			w.orderStatus, w.retryAfter = status, header
			w.orderOn("n1")
			w.pass(time.Minute)
			w.orderOn("n2")
			w.change(func() { w.orderStatus, w.state.Needs = 0, []Need{{Name: shop, Deploy: 2}} })
			w.pass(3 * time.Hour)
			w.wantOrders(time.Minute, 0, 120)
			w.wantCondition(Valid)
		})
	}
}

func TestInterruptedOrders(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.isStuck = true
		w.orderOn("n2")
		w.pass(time.Second)
		w.orderOn("n1", "n2") // The other node may still finish its order.
		w.pass(time.Minute)
		w.wantOrders(time.Minute, 0)
		for range 100 { // Now the other node is lost, and this one keeps crashing.
			w.orderOn("n1")
			w.pass(7 * time.Second)
		}
		w.wantOrders(time.Minute, 0, 1, 6)
	})
}

func TestOrderNeedsItsRecordButNoDisk(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.refusesRecords, w.hasFullDisk = true, true
		w.orderOn("n1")
		w.pass(time.Minute)
		w.wantCondition(Awaited)
		w.change(func() { w.refusesRecords = false })
		w.pass(time.Hour)
		w.wantOrders(time.Minute, 1)
		w.wantCondition(Valid)
	})
}

func TestOldCertificateStaysWhileOrdersFail(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderOn("n1")
		w.pass(day)
		w.change(func() { w.state.Authority, w.orderStatus, w.retryAfter = "https://two.test/dir", 429, "864000" })
		w.pass(73 * day)
		w.wantCondition(Valid)
		w.pass(2 * day)
		w.wantCondition(Expiring)
		w.pass(14*day + time.Hour)
		w.wantCondition(Missing)
		w.change(func() { w.orderStatus = 0 })
		w.pass(day)
		w.wantCondition(Valid)
	})
}

func TestForgottenAccountIsReplacedOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderStatus, w.problemType = http.StatusBadRequest, "accountDoesNotExist"
		w.orderOn("n1")
		w.pass(30 * time.Second)
		w.stop()
		if w.accounts != 2 {
			t.Errorf("%d accounts, want 2", w.accounts)
		}
	})
}

func TestNamesWithoutOrders(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.state.Needs = []Need{
			{Name: shop, Own: newCertificate("*.example.test")},
			{Name: "private", Obstacle: "it is private"},
			{Name: "new.example.test", IsDeploying: true, AwaitsPorts: true},
		}
		w.orderOn("n1")
		w.pass(91 * day)
		w.wantOrders(day, 90)
		w.wantCondition(Valid)
	})
}

func TestFirstOrderBeginsDuringRollout(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.state.Needs[0].IsDeploying = true
		w.orderOn("n1")
		w.pass(time.Minute)
		w.wantCondition(Valid)
	})
}

func TestBusyOrdererReviewsNoNames(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.isStuck = true
		for i := range maxJobs {
			w.state.Needs = append(w.state.Needs, Need{Name: fmt.Sprint("n", i, ".example.test")})
		}
		w.orderOn("n1")
		w.pass(time.Second)
		w.change(func() { w.reads = 0 })
		synctest.Wait()
		if w.reads != 0 {
			t.Errorf("the state was read %d times, although no job could start", w.reads)
		}
	})
}

func TestUnusedCertificateStaysUntilItExpires(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderOn("n1")
		w.pass(day)
		w.change(func() { w.state.Needs = nil })
		w.pass(88 * day)
		before := w.State().Choose(Need{Name: shop}, time.Now())
		w.pass(2 * day)
		if after := w.State().Choose(Need{Name: shop}, time.Now()); before == nil || after != nil {
			t.Errorf("stored before its expiry: %t, afterwards: %t", before != nil, after != nil)
		}
		w.wantOrders(day, 0)
	})
}

func TestManyNamesShareOneAccount(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for i := range 20 {
			w.state.Needs = append(w.state.Needs, Need{Name: fmt.Sprint(i, shop)})
		}
		w.orderOn("n1")
		w.pass(time.Hour)
		w.stop()
		if got := len(w.state.renewable(time.Now())); got != 21 || len(w.orders) != 21 || w.accounts != 1 {
			t.Errorf("%d certificates, %d orders, %d accounts; want 21, 21, 1", got, len(w.orders), w.accounts)
		}
	})
}

func TestNewNameComesBeforeFailingOne(t *testing.T) {
	s := State{Needs: []Need{{Name: "failing"}, {Name: "new"}}}
	failed := record{recordID: recordID{Kind: orderKind, Name: "failing"}, Time: time.Now(), Order: order{Attempts: 1}}
	s.Records = withChanges(s.Records, s.Records.place(failed))
	if due, _ := s.dueOrders(time.Now().Add(time.Hour)); len(due) != 2 || due[0].Name != "new" {
		t.Errorf("due = %+v, want the new name first", due)
	}
}

// TestRecordsStayWithinLimits replaces all 500 names again and again, with chains of a realistic size.
func TestRecordsStayWithinLimits(t *testing.T) {
	const batch = 50
	chain := fmt.Sprintf("%-5000s", newCertificate(shop).PEM.Reveal())
	var s State
	for round := range 3 {
		s.Needs = nil
		for i := range domain.MaxNamesInCluster {
			s.Needs = append(s.Needs, Need{Name: fmt.Sprintf("%d.%d.test", i, round)})
		}
		for needs := range slices.Chunk(s.Needs, batch) {
			removals, _ := s.obsolete(time.Now())
			s.Records = withChanges(s.Records, removals)
			var added []record
			for _, n := range needs {
				added = append(added, record{recordID: recordID{Kind: orderKind, Name: n.Name}, Time: time.Now()},
					record{recordID: recordID{Kind: certificateKind, Name: n.Name}, PEM: chain})
			}
			s.Records = withChanges(s.Records, s.Records.place(added...))
		}
		served, slots, bytes := len(s.renewable(time.Now())), len(s.Records.slots), s.Records.size()
		if served != len(s.Needs) || slots > maxSlots || bytes > maxStoredBytes {
			t.Fatalf("round %d: %d certificates in use, %d slots, %d bytes", round, served, slots, bytes)
		}
	}
}
