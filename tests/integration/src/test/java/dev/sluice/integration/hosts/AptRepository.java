// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import java.io.IOException;

/**
 * A package repository on a host's own disk, which replaces the host's other sources.
 *
 * @param host a shell for root
 */
record AptRepository(HostShell host) {

  /** What {@link #installed} prints once the updates of {@link #offerUpdates} are installed. */
  static final String UPDATED = "edited 2\ngrowing 2\nlibrary 1\nplain 2\nmine";

  /** With "file:", apt would link to the index, so its lists could never be stale. */
  static final String SOURCE = "deb [trusted=yes] copy:/srv/apt ./";

  /** Defines "publish NAME VERSION [CONTROL_LINE]". Each package has a configuration file. */
  private static final String PUBLISH =
      """
      publish() {
        dir=/srv/packages/$1; deb=/srv/apt/$1_$2.deb
        mkdir -p $dir/DEBIAN $dir/etc /srv/apt
        printf '%s\\n' "Package: $1" "Version: $2" 'Architecture: all' 'Maintainer: tests' 'Description: test' "${@:3}" > $dir/DEBIAN/control
        echo "version $2" > $dir/etc/$1.conf
        echo /etc/$1.conf > $dir/DEBIAN/conffiles
        dpkg-deb --build $dir $deb
        { dpkg-deb --field $deb; echo "Filename: ./${deb##*/}"; echo "Size: $(stat -c %s $deb)"
          echo "SHA256: $(sha256sum $deb | cut -c 1-64)"; echo; } >> /srv/apt/Packages
      }
      """;

  /**
   * Installs three packages, and publishes an update of each that the host's lists do not have. One
   * update is plain, one has a new dependency, and one changes a file that was edited.
   */
  void offerUpdates() throws IOException, InterruptedException {
    host.write("/etc/apt/sources.list", SOURCE + "\n");
    host.run(
        PUBLISH
            + """
            for name in plain growing edited; do publish $name 1; done
            apt-get update; apt-get -y install plain growing edited
            echo mine > /etc/edited.conf
            publish plain 2; publish library 1; publish growing 2 'Depends: library'; publish edited 2
            """);
  }

  /** Publishes a later update, which runs a shell script when it is installed. */
  void offerUpdate(String name, int version, String script)
      throws IOException, InterruptedException {
    String postinst = "/srv/packages/" + name + "/DEBIAN/postinst";
    host.write(postinst, "#!/bin/sh -e\n" + script + "\n");
    host.run(PUBLISH + "chmod +x %s; publish %s %d".formatted(postinst, name, version));
  }

  /** Returns the version of each package, and then the content of the edited file. */
  String installed() throws IOException, InterruptedException {
    return host.run(
        "dpkg -l | awk '$1 ~ /^.i$/ && $5 == \"test\" { print $2, $3 }'; cat /etc/edited.conf");
  }
}
