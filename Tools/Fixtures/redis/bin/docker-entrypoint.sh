#!/bin/sh
# Stands in for the entry point of the official image of Redis, which the manual names.
exec "$@"
