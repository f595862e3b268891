// SPDX-License-Identifier: Apache-2.0
/** Tests that replace proxy processes while clients are connected. */
@NullMarked
package dev.sluice.integration.availability;

import org.jspecify.annotations.NullMarked;
