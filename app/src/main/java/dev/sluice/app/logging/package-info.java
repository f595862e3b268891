/** Text and JSON log formats, implemented with Logback. */
@NullMarked
package dev.sluice.app.logging;

import org.jspecify.annotations.NullMarked;
