/** Two local clusters and MirrorMaker 2, for the demo and the tests of a switchover. */
@NullMarked
package dev.sluice.localcluster.mirror;

import org.jspecify.annotations.NullMarked;
