"""Short histories of a plain site: three hosts, one set, and what operators and hosts do in a year.

script.py defines the text of a history, and generate.py draws one from a seed. play.py plays a history in namespaces of
its own. batch.py plays many side by side, compares a build with the last release, and shrinks the failures.

The verdict comes from the twelve sentences in oracle.py. They compare what was asked for (wishes.py) with what the
programs have recorded (lives.py) and what a webhook has received. exceptions.py lists where the manual allows less.
"""
