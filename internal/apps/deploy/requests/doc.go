// Package requests judges a new version by the visitors' requests to it. A [Judge] reads the counts from a [Source] at
// intervals, and passes them to [rollout.RequestWatch], which gives the verdict.
//
// Start reading at [Judge.Watch], which runs during the soak, and at [Judge.Conclude], which ends it. Package deploy
// has one Source for roll-outs, and one for restarts with changed secrets.
package requests
