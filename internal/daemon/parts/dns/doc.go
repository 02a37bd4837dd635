// Package dns publishes the endpoints of services to clients in three ways:
//
//   - It runs a DNS server (server.go and zone.go).
//   - It generates files from templates (templates.go, target.go, drift.go and lastgood.go). A roll-out can back up
//     these files and restore them in a rollback (rollout.go).
//   - It announces floating IP addresses again after a network partition (announce.go).
//
// The endpoints come from package discovery. Start reading at part.go.
package dns
