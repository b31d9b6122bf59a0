import { invalidParameter, type RunTaskInput } from './requests.ts';

type Volume = Pick<
  RunTaskInput['volumeConfigurations'][number]['managedEBSVolume'],
  'volumeType' | 'iops' | 'throughput'
> & { readonly sizeInGiB: number };

/**
 * The ranges are from the ECS API reference (TaskManagedEBSVolumeConfiguration), and the ratios from the EBS user guide
 * ("General Purpose SSD (gp3) volumes"). On AWS, a wrong ratio may instead stop the task when its volume is created.
 * @throws AwsError InvalidParameterException
 */
export function checkEbsPerformance({ volumeType, sizeInGiB, iops, throughput }: Volume): void {
  if (volumeType !== 'gp3') {
    if (throughput !== undefined)
      throw invalidParameter(`The parameter throughput is not supported for ${volumeType} volumes.`);
    return;
  }
  const provisioned = iops ?? 3_000;
  if (provisioned < 3_000 || provisioned > 16_000)
    throw invalidParameter(`A gp3 volume has 3000 to 16000 iops, not ${provisioned}.`);
  if (provisioned > 3_000 && provisioned > 500 * sizeInGiB)
    throw invalidParameter(
      `Iops to volume size ratio of ${provisioned / sizeInGiB} is too high; maximum is 500.`,
    );
  if (throughput !== undefined && throughput > 0.25 * provisioned)
    throw invalidParameter(
      `Throughput to iops ratio of ${throughput / provisioned} is too high; maximum is 0.25.`,
    );
}
