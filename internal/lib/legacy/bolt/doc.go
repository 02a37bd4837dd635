// Package bolt reads the bbolt databases in which earlier releases stored the event log, the agreements and the usage
// statistics. It validates all input, and [Read] returns whatever is still readable in a damaged file.
//
// A file is an array of pages. Pages 0 and 1 are meta pages, which are written alternately; the valid one with the
// later transaction is current. It names the root of a tree of branch and leaf pages. The leaves hold the buckets. Each
// bucket is either another such tree or a single page stored inline in the bucket's value.
package bolt
