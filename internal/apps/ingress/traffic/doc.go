// Package traffic adds up the counts that the ingress of a node reports, for metrics, for the views of an app, for the
// verdict on a deploy, and to detect lasting failures.
//
// Start with [Recorder]. It does no I/O, and its memory does not depend on the number of requests.
package traffic
